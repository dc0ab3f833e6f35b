/** Kafka's side of conversations in a file, with which the simulated cluster can be compared without a JVM. */
import { readFileSync, writeFileSync } from 'node:fs'
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Transcript } from './dialogue.ts'

/** By the seed of the conversation. */
export type Recording = ReadonlyMap<string, Transcript>

export function writeRecording(file: string, recording: Recording): void {
  writeFileSync(file, gzipSync(JSON.stringify([...recording]), { level: 9 }))
}

export function readRecording(file: string): Recording {
  return new Map(JSON.parse(gunzipSync(readFileSync(file)).toString()) as [string, Transcript][])
}
