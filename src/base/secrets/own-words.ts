/**
 * Tells the harness's words from data that has the same spelling. With `MODE=record` in `.env`, a mask would make "the
 * record was lost" unreadable, and would even give the value away. The evidence is the text of the program itself.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PACKAGE } from '../package-folder.ts'

const PROGRAM = join(PACKAGE, 'dist/src')

/** So far does the neighbour of a word reach. */
const CONTEXT = 30
const BEFORE_WORD = /(?:^|[\s(]|[a-z]-)$/i
const AFTER_WORD = /^(?:$|[\s)]|[.,;:](?:$|\s)|'s|-[a-z])/i

let program: string | undefined
const answers = new Map<string, boolean>()
const operationNames = new Set<string>()

/** Reading takes a tenth of a second, so it waits until a secret is a plain word. */
function isInProgram(words: string): boolean {
  program ??= readdirSync(PROGRAM, { recursive: true, encoding: 'utf8' })
    .filter(file => file.endsWith('.js'))
    .map(file => readFileSync(join(PROGRAM, file), 'latin1'))
    .join('\n')
  if (!answers.has(words)) answers.set(words, new RegExp(`(?<!\\w)${words}(?!\\w)`).test(program))
  return answers.get(words)!
}

/** Tells whether code may know a field or a kind by this name. */
export const isOwnName = (name: string): boolean => /^[a-z]+(?:-[a-z]+)*$/i.test(name) && isInProgram(name)

/** Sentences use the names of a user's operations as words. */
export function noteOperationNames(names: Iterable<string>): void {
  for (const name of names) operationNames.add(name)
}

export const forgetOperationNames = (): void => operationNames.clear()

/** Sentences quote data as `text` or "text". */
function isQuoted(text: string, at: number): boolean {
  const before = text.slice(text.lastIndexOf('\n', at) + 1, at)
  return ['`', '"'].some(quote => before.split(quote).length % 2 === 0)
}

/** A word is the harness's if the program has it with the same neighbour, as it has "the record". */
export function isOwnWordAt(sentence: string, at: number, length: number): boolean {
  const word = sentence.slice(at, at + length)
  const before = sentence.slice(Math.max(0, at - CONTEXT), at)
  const after = sentence.slice(at + length, at + length + CONTEXT)
  // A field that has only the word is data.
  const standsAsWord = length < sentence.length && BEFORE_WORD.test(before) && AFTER_WORD.test(after)
  if (!standsAsWord || !/^[a-z-]+$/i.test(word) || isQuoted(sentence, at)) return false
  const previous = /[a-z]+[ -]$/i.exec(before)?.[0]
  const next = /^[ -][a-z]+/i.exec(after)?.[0]
  const pairs = [...(previous ? [previous + word] : []), ...(next ? [word + next] : [])]
  // The program has a noun that it counts as a string of its own.
  const isCounted = /\d $/.test(before) && isInProgram(`["']${word.replace(/s$/, '')}s?["']`)
  return operationNames.has(word) || isCounted || pairs.some(isInProgram)
}
