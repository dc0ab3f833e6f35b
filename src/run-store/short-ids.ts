/**
 * Remembers the tokens for which a terminal has shown a short id. They are kept in the user's cache folder, so that an
 * id also works if its report was not wanted, could not be written or has been pruned.
 */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { cacheFolder } from '../base/cache-folder.ts'
import { isShortId, isToken } from '../base/token-form.ts'
import { isOptional, isShaped, isText } from '../base/value-checks.ts'
import { orNone } from './seed-log.ts'
import { folderOfToken, prepareOut } from './write-artifacts.ts'

const KEEP_IDS = 500

interface Remembered {
  readonly token: string
  /** The absolute path of the run folder, which need not exist. */
  readonly folder?: string | undefined
}

const isRemembered = isShaped({ token: isText, folder: isOptional(isText) })

const pathOf = (id = ''): string => join(cacheFolder(), 'tokens', id)

function idOf(token: string, folder = ''): string {
  if (isToken(token)) return isShortId(basename(folder)) ? basename(folder) : folderOfToken(token)
  // The tokens of one service all begin alike, and their run folders stand for recordings.
  return token.slice(0, 2) + createHash('sha256').update(token).digest('hex').slice(0, 10)
}

/** @returns the id of the token, or undefined if it cannot be kept */
export function rememberToken(token: string, folder: string | undefined): string | undefined {
  const id = idOf(token, folder)
  if (!isShortId(id)) return undefined
  try {
    prepareOut(pathOf())
    removeOldest()
    writeFileSync(pathOf(id), JSON.stringify({ token, folder: folder && resolve(folder) }), { mode: 0o600 })
    return id
  } catch {
    return undefined
  }
}

export function recallToken(id: string): Remembered | undefined {
  if (!isShortId(id)) return undefined
  return orNone(() => [JSON.parse(readFileSync(pathOf(id), 'utf8')) as Remembered]).find(one => isRemembered(one))
}

function removeOldest(): void {
  const newestFirst = readdirSync(pathOf())
    .filter(isShortId)
    .flatMap(id => orNone(() => [{ id, writtenAt: statSync(pathOf(id)).mtimeMs }]))
    .sort((a, b) => b.writtenAt - a.writtenAt)
  for (const { id } of newestFirst.slice(KEEP_IDS - 1)) rmSync(pathOf(id), { force: true })
}
