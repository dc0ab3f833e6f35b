/**
 * Finds the runs that users name in pasted text, for the command line and for tests: a seed or a token in quotes or
 * broken over several lines, a line of a log, or a command such as `$ npx trial replay t3-... --config x`.
 */
import { existsSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import { isDashedToken, isPortableSeed, isToken } from '../base/names/token-form.ts'
import { intactWords } from './intact-words.ts'

/** What a pasted text names. */
export interface PastedNames {
  /** Tokens, paths or other names. */
  readonly names: readonly string[]
  /** The config file that a pasted line gives. */
  readonly config?: string
}

/** The command line as `trialCommand` prints it: `npx trial`, or `node` with a path. */
const PROGRAM = /^(?:.*[\\/])?(?:trial|kafka-trial|trial\.js|main\.js)$/
const COMMAND = /^(?:replay|shrink|diff|report|explain|corpus|add|run)$/
/** Words before the program: the prompt of a shell, `npx` or `node`. */
const PROMPT = /^(?:\W*[$#%>❯➜]|npx|node)$/
/** Quotes, brackets and punctuation around a pasted word. */
const AROUND = /^["'`“”‘’«»<(]+|["'`“”‘’«»>),.;:\\]+$/g
const SEED_WITH_OPTIONS = /\bseed {2,}(\S+) (?:with \{|--)/
/** Characters without width, and colour codes that have lost their escape character. */
const INVISIBLE = /[\u00ad\u200b\u2060\ufeff]|\[[\d;]+m/g

/** @param most the number of runs that the command takes */
export function pastedNames(words: readonly string[], most: number): PastedNames {
  const inEach = words.map(word => (existsSync(word) ? [] : intactWords(visible(word))))
  const inAll = intactWords(words.join(' '))
  // Without quotes, a shell passes the lines of a broken word as several arguments.
  const isBroken = words.length > 1 && inAll.join('') === words.join('')
  const byPosition = namesByPosition(words, most)
  if (!isBroken && inEach.some(found => found.length === 0)) return byPosition
  const found = isBroken ? inAll : inEach.flat()
  // The text of a failure has both its seed and its token, which repeats the shrunk trial.
  const tokens = found.filter(name => !isPortableSeed(name))
  if (words.length > 1 || tokens.length === 0) return { ...byPosition, names: found }
  // In the text of one failure, a seed with options would be refused without them, whereas its token needs none.
  const withOptions = SEED_WITH_OPTIONS.exec(visible(words[0]!))?.[1]
  const isOneFailure = tokens.length === 1 && found.every(name => name === withOptions || name === tokens[0])
  return { ...byPosition, names: found.length > most || isOneFailure ? tokens : found }
}

const visible = (text: string): string => stripVTControlCharacters(text).replace(INVISIBLE, '')

/** For names that no checksum confirms: paths, ids, tokens of the first release, and damaged seeds and tokens. */
function namesByPosition(words: readonly string[], most: number): PastedNames {
  const pieces = withWholeBeginnings(words.flatMap(word => (existsSync(word) ? [word] : piecesOf(word))))
  const isProgram = (piece: string, at: number): boolean =>
    PROGRAM.test(piece) && (COMMAND.test(pieces[at + 1] ?? '') || isToken(pieces[at + 1] ?? ''))
  const first = pieces.findIndex(isProgram)
  // The text contains no token and no command line: it is a name, which may have spaces.
  if (first < 0 && !pieces.some(isRun)) return { names: words }
  const names: string[] = []
  let config: string | undefined
  for (let at = 0; at < pieces.length; at++) {
    const piece = pieces[at]!
    const last = names.at(-1)
    if (piece === '--config') config ??= pieces[++at]
    else if (piece.startsWith('--')) config ??= /^--config=(.+)/.exec(piece)?.[1]
    else if (isProgram(piece, at)) while (COMMAND.test(pieces[at + 1] ?? '')) at++
    else if (last !== undefined && continues(last, piece, names.length < most)) names[names.length - 1] = last + piece
    // Of the words before a command line (which begins at `first`), only tokens are names. After it, or if there is no
    // command line (`first` is -1), every word is a name, except those of a prompt.
    else if (isRun(piece) || (at > first && !PROMPT.test(piece))) names.push(piece)
  }
  // The other words of a pasted line are no names.
  if (words.length === 1 && first < 0) return { names: names.filter(isRun), ...(config !== undefined && { config }) }
  return { names: names.length > 0 ? names : words, ...(config === undefined ? {} : { config }) }
}

const isRun = (piece: string): boolean => isToken(piece) || isPortableSeed(piece)

function piecesOf(text: string): string[] {
  return visible(text)
    .split(/\s+/)
    .map(piece => piece.replace(AROUND, ''))
    .filter(piece => piece !== '')
}

/** A line may end so early in a token that its first piece is too short to count as a token. */
function withWholeBeginnings(pieces: readonly string[]): string[] {
  const joined: string[] = []
  for (const piece of pieces) {
    const last = joined.at(-1) ?? ''
    const isBeginning = last !== '' && !isToken(last) && !existsSync(last) && !existsSync(piece)
    if (isBeginning && /^[\da-zA-Z]+$/.test(last + piece) && isToken(last + piece)) joined[joined.length - 1] += piece
    else joined.push(piece)
  }
  return joined
}

/**
 * True when the piece is the next part of a token that was broken into lines.
 * @param mayBegin true if the command takes a further run, so that the piece may also begin another token
 */
function continues(token: string, piece: string, mayBegin: boolean): boolean {
  if (!isToken(token) || isDashedToken(piece) || (mayBegin && isToken(piece)) || existsSync(piece)) return false
  if (!isDashedToken(token)) return /^[\da-zA-Z]+$/.test(piece)
  // A token with dashes has letters of only one case, so a word with letters of the other case is not part of it. Newer
  // tokens have no dashes, and letters of both cases.
  return /[A-Z]/.test(token) ? /^[\dA-Z-]+$/.test(piece) : /^[\da-z-]+$/.test(piece)
}
