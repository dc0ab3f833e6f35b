/** Reads a configuration file as text with plain line breaks, however it was saved. */
import { readdirSync, statSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { LimitError } from '../base/files/input-limits.ts'
import { readWithin } from '../base/files/read-file.ts'
import { decodeFile, decodeLeniently } from '../base/files/file-text.ts'
import { errorAt, type FilePlace } from './places.ts'

// oxlint-disable-next-line no-control-regex
const CONTROL_CHARACTER = /[\u0000-\u0008\u000e-\u0019]/

const AS_TEXT = 'unpack it, or save it as UTF-8'

/** @param namedAt the place in another file that names this one */
export const readConfigText = (file: string, namedAt?: FilePlace): string => textOf(file, decodeFile, namedAt)

/** For a file that nobody has named, so that bytes which are not UTF-8 are no reason to stop. */
export const readFoundText = (file: string): string => textOf(file, decodeLeniently)

function textOf(file: string, decode: typeof decodeFile, namedAt?: FilePlace): string {
  const refuse = (cause: string, hint: string): Error =>
    namedAt === undefined ? errorAt({ file }, `this ${cause}`, hint) : errorAt(namedAt, `${file} ${cause}`, hint)
  let bytes: Uint8Array
  try {
    bytes = readWithin('file-size', file)
  } catch (error) {
    if (error instanceof LimitError) throw error
    const { code } = error as NodeJS.ErrnoException
    if (code === 'EISDIR') throw refuse('is a folder', 'name the files in it')
    throw code === 'ENOENT' || code === 'ENOTDIR'
      ? refuse('does not exist', 'check the path')
      : refuse(`cannot be read (${code})`, 'check its permissions')
  }
  // The log of a broker, which lists its settings, may have colours.
  const text = stripVTControlCharacters(decode(bytes, file, AS_TEXT))
  if (CONTROL_CHARACTER.test(text)) throw refuse('is not a text file', AS_TEXT)
  return withPlainLines(text)
}

/** Files that were joined have a byte order mark in the middle. */
export const withPlainLines = (text: string): string => text.replace(/\r\n?/g, '\n').replace(/^\ufeff/gm, '')

export const besideFile = (file: string, path: string): string => (isAbsolute(path) ? path : join(dirname(file), path))

/** A `.env` may also be a pipe, which would block, or the folder of a Python environment. */
export function isPlainFile(path: string): boolean {
  try {
    return statSync(path).isFile()
  } catch {
    return false
  }
}

/** The entries of a folder, or else the path itself. */
export function filesAt(path: string): string[] {
  try {
    return readdirSync(path).map(name => join(path, name))
  } catch {
    return [path]
  }
}

export const lineAt = (text: string, index: number): number => text.slice(0, index).split('\n').length
