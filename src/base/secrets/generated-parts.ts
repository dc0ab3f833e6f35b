/** Tells keys and tokens from the names that people write, without regard to the name of their setting. */
import { isHarmless } from './env-file.ts'

const MIN_LENGTH = 10
/** Names have a few pieces that are no words, as in `Log4j2Config`. */
const MIN_FRAGMENTS = 4
const MAX_SHARE_OF_WORDS = 0.7

const PIECES = /[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+/g
const HEXADECIMAL = /(?=\d*[a-f])[\da-f]{16}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i
/** Unlike base64, a path begins with a plain name. */
const PATH = /^(?:\.{1,2}|~|\$\w+|\/?\.?[A-Z]?[a-z_-]{3,})\/[\w./*-]*$/
const FILE_OR_HOST = /^[\w./*+-]+\.[a-z]{2,10}$/
const CLASS = /^(?:[a-z][a-z\d_]*\.){2,}[A-Z][\w$]*$/
/** The host and path of a URL, for which there are other rules. */
const LOCATION = /(:\/\/(?:[^\s/]*@)?)[^\s?;,"']*/g

export const isWord = (piece: string): boolean =>
  piece.length >= 3 && /[aeiouy]/i.test(piece) && !/[^aeiouy]{6}/i.test(piece)

/** Random text changes between capitals, small letters and digits so often that little of it reads as words. */
function isScrambled(run: string): boolean {
  if (run.length < MIN_LENGTH) return false
  const fragments = (run.match(PIECES) ?? []).filter(piece => !isWord(piece))
  return (
    fragments.some(piece => /\D{16}/.test(piece)) ||
    (fragments.length >= MIN_FRAGMENTS && 1 - fragments.join('').length / run.length < MAX_SHARE_OF_WORDS)
  )
}

/** `-` and `_` separate the words of a name, but are digits of base64url, whose case changes often. */
const runsOf = (part: string): readonly string[] => [
  ...part.split(/[._-]/),
  ...(/[a-z][A-Z]/.test(part) && part.split(/[A-Z]+/).length > 3 ? [part] : []),
]

const isGenerated = (part: string): boolean =>
  ![PATH, FILE_OR_HOST, CLASS].some(shape => shape.test(part)) &&
  (HEXADECIMAL.test(part) || runsOf(part).some(isScrambled))

/** The parts of a value, such as a login, a list of headers or a shell command, that look generated. */
export function generatedPartsOf(name: string, value: string): readonly string[] {
  if (isHarmless(name, value)) return []
  const parts = value.replace(LOCATION, '$1 ').match(/[^\s;,=:@?&"'(){}[\]]+(?:=+(?![^\s;,&]))?/g) ?? []
  // The part before may say what this one is, as in `--topic orders-3f2a9c1e77b04d2a`.
  return parts.filter((part, at) => isGenerated(part) && !isHarmless(parts[at - 1] ?? name, part))
}
