/**
 * Finds the seeds, tokens and paths of reports in a text. They hold no secret, and are of no use with a mask in them,
 * even if a setting has the same letters.
 */
import { relative, resolve } from 'node:path'
import { isIntactName } from '../names/token-form.ts'
import { literalPattern } from './spellings.ts'

/** The tokens that have no checksum to show that they are ours, and their short ids. */
const noted = new Set<string>()
/** The patterns of the paths in folders of reports. */
const folders = new Set<string>()

export function asRunName(name: string): string {
  noted.add(name)
  return name
}

/** @param out the folder that holds run folders */
export function noteReportFolder(out: string): void {
  // In the current folder, a path has nothing before the name of its run, which might be any word.
  for (const path of [resolve(out), relative('', out)].filter(Boolean))
    folders.add(String.raw`(?<![\w.-])${literalPattern(path)}(?:[\\/][\w.-]+){1,2}`)
}

export const isRunName = (word: string): boolean => noted.has(word) || isIntactName(word)

export type NameSpan = readonly [from: number, to: number]

export function runNamesIn(text: string): readonly NameSpan[] {
  const words = [...text.matchAll(/[rc]\d-[\w-]+|\w+/g)].filter(([word]) => isRunName(word))
  const paths = [...folders].flatMap(pattern => [...text.matchAll(new RegExp(pattern, 'g'))])
  return [...words, ...paths].map(found => [found.index, found.index + found[0].length])
}
