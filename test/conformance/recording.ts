/** Kafka's side of conversations in a file, with which the simulated cluster can be compared without a JVM. */
import { readFileSync, writeFileSync } from 'node:fs'
import { gunzipSync, gzipSync } from 'node:zlib'
import { TrialError } from '../../src/base/trial-error.ts'
import type { Transcript } from './dialogue.ts'

/** By the seed of the conversation. */
export type Recording = ReadonlyMap<string, Transcript>

export function writeRecording(file: string, recording: Recording): void {
  writeFileSync(file, gzipSync(JSON.stringify([...recording]), { level: 9 }))
}

/** @param only undefined: all conversations @throws TrialError('usage') if the file lacks one of `only` */
export function readRecording(file: string, only?: readonly string[]): Recording {
  const all = new Map(JSON.parse(gunzipSync(readFileSync(file)).toString()) as [string, Transcript][])
  if (only === undefined) return all
  const missing = only.find(seed => !all.has(seed))
  if (missing !== undefined)
    throw new TrialError('usage', `${file} has no conversation ${missing}`, 'leave out --against to ask Kafka')
  return new Map(only.map(seed => [seed, all.get(seed)!]))
}
