/** Sources of bytes for the parsers: files, pipes and text, and sources made from other sources. */
import { readSync } from 'node:fs'
import { TrialError } from '../base/trial-error.ts'

export interface ByteSource {
  /** Number of bytes written at `at`; 0: the end. */
  read(into: Uint8Array, at: number, length: number): number
}

/** Reads an open file from its current position; also works for pipes and terminals. */
export function fileSource(descriptor: number): ByteSource {
  return { read: (into, at, length) => readSync(descriptor, into, at, length, null) }
}

export function textSource(text: string | Uint8Array): ByteSource {
  if (typeof text === 'string' && /\p{Surrogate}/u.test(text)) {
    throw new TrialError(
      'input',
      'The text holds half of a surrogate pair, which has no UTF-8.',
      'Such a character is written as an escape: \\ud83d.',
    )
  }
  let bytes: Uint8Array | undefined = typeof text === 'string' ? Buffer.from(text, 'utf8') : text
  return piecesSource(() => {
    const piece = bytes
    bytes = undefined
    return piece
  })
}

/** `next` returns piece after piece, which may be empty; undefined: the end. */
export function piecesSource(next: () => Uint8Array | undefined): ByteSource {
  let piece: Uint8Array | undefined = new Uint8Array(0)
  let from = 0
  return {
    read(into, at, length) {
      while (piece !== undefined && from === piece.length) {
        piece = next()
        from = 0
      }
      if (piece === undefined) return 0
      const part = piece.subarray(from, from + length)
      into.set(part, at)
      from += part.length
      return part.length
    },
  }
}

export function* piecesOf(source: ByteSource): Generator<Buffer> {
  for (;;) {
    const piece = Buffer.allocUnsafe(1 << 20)
    const got = source.read(piece, 0, piece.length)
    if (got === 0) return
    yield piece.subarray(0, got)
  }
}

/** Everything that the source still holds. */
export const bytesOf = (source: ByteSource): Buffer => Buffer.concat([...piecesOf(source)])

const LONGEST_HEAD = 1 << 16

/**
 * Reads the first bytes until `decide` returns what they are; undefined: it needs more. Returns the decision, and a
 * source that repeats these bytes. `isAll`: the source has no more bytes.
 */
export function recognise<T>(
  source: ByteSource,
  decide: (head: Buffer, isAll: boolean) => T | undefined,
): readonly [T | undefined, ByteSource] {
  const head = Buffer.allocUnsafe(LONGEST_HEAD)
  let length = 0
  let decided: T | undefined
  while (decided === undefined && length < head.length) {
    const got = source.read(head, length, head.length - length)
    length += got
    decided = decide(head.subarray(0, length), got === 0)
    if (got === 0) break
  }
  let given = 0
  const again: ByteSource = {
    read(into, at, wanted) {
      if (given === length) return source.read(into, at, wanted)
      const piece = head.subarray(given, Math.min(length, given + wanted))
      into.set(piece, at)
      given += piece.length
      return piece.length
    },
  }
  return [decided, again]
}
