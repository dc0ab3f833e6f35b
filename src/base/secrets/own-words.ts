/**
 * Tells the harness's words from the data in its sentences. With `MODE=record` in `.env`, a mask would make "the record
 * was lost" unreadable, and would even give the value away. The harness's words are those that its program has in a
 * sentence, so any other word stays masked wherever it stands.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PACKAGE } from '../package-folder.ts'

const PROGRAM = join(PACKAGE, 'dist/src')

const BEFORE_WORD = /(?:^|[\s(]|[a-z]-)$/i
const AFTER_WORD = /^(?:$|[\s)]|[.,;:](?:$|\s)|'s|-[a-z])/i

let ownWords: ReadonlySet<string> | undefined

/** Takes a tenth of a second, so it waits until a sentence has a secret that is a plain word. */
function readOwnWords(): ReadonlySet<string> {
  const files = readdirSync(PROGRAM, { recursive: true, encoding: 'utf8' }).filter(file => file.endsWith('.js'))
  const sentences = files.flatMap(
    file => readFileSync(join(PROGRAM, file), 'latin1').match(/\b[a-z]+(?: [a-z]+){2,}/gi) ?? [],
  )
  return new Set(sentences.join(' ').split(' '))
}

/** Sentences quote data as `text` or "text". */
function isQuoted(text: string, at: number): boolean {
  const before = text.slice(text.lastIndexOf('\n', at) + 1, at)
  return ['`', '"'].some(quote => before.split(quote).length % 2 === 0)
}

export function isOwnWordAt(sentence: string, at: number, length: number): boolean {
  const word = sentence.slice(at, at + length)
  const standsAsWord =
    /^[a-z]+$/i.test(word) &&
    // A field that has only the word is data.
    length < sentence.length &&
    BEFORE_WORD.test(sentence.slice(Math.max(0, at - 2), at)) &&
    AFTER_WORD.test(sentence.slice(at + length, at + length + 2)) &&
    !isQuoted(sentence, at)
  return standsAsWord && (ownWords ??= readOwnWords()).has(word)
}
