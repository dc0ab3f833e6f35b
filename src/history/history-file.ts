/** Opens histories by their path: a file, standard input, or a folder of Jepsen's store or of a run of Trial. */
import { closeSync, existsSync, openSync, readSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { TrialError } from '../base/trial-error.ts'
import { fileSource } from './byte-source.ts'
import { HistoryReader, type ReadOptions } from './history-reader.ts'
import { shellWord } from '../base/text/shell-word.ts'

/** The names of histories in a folder; the first that exists is read. */
const NAMES = ['history.edn', 'history.jsonl', 'history.json', 'history.edn.gz', 'history.jsonl.gz', 'history.txt']

/** The last polls of a history are within this many bytes of its end. */
const TAIL_BYTES = 1 << 16
const POLL_WITHOUT_RESULT = /:type :ok\b.*:value \[\[:poll\]\]/
const TXT_NOTE = 'history.txt was read, because the last polls in history.edn have no result.'

/** Maelstrom writes the results of its last polls only to `history.txt`, which has the same operations. */
function lacksPollResults(folder: string): boolean {
  const edn = join(folder, 'history.edn')
  if (!existsSync(edn) || !existsSync(join(folder, 'history.txt'))) return false
  let descriptor: number | undefined
  try {
    descriptor = openSync(edn, 'r')
    const tail = Buffer.alloc(TAIL_BYTES)
    const length = readSync(descriptor, tail, 0, TAIL_BYTES, Math.max(0, statSync(edn).size - TAIL_BYTES))
    return POLL_WITHOUT_RESULT.test(tail.toString('latin1', 0, length))
  } catch {
    // The reader of the file reports why it cannot be read.
    return false
  } finally {
    if (descriptor !== undefined) closeSync(descriptor)
  }
}

/** The file that a path names: for a folder the history in it. @throws TrialError('input') */
export function historyPath(path: string): string {
  if (path === '-' || statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return path
  const name = NAMES.find(one => existsSync(join(path, one)))
  if (name !== undefined) return join(path, lacksPollResults(path) ? 'history.txt' : name)
  const latest = join(path, 'latest')
  throw new TrialError(
    'input',
    `'${path}' is a folder without a history`,
    existsSync(latest)
      ? `The latest test: ${latest}`
      : `Name the file, or a folder that holds ${NAMES[0]} or ${NAMES[1]}.`,
  )
}

/**
 * Calls `use` with a reader of the file `path`, or of standard input for `-`. Errors name the path. @throws
 * TrialError('input')
 */
export function withHistoryFile<T>(path: string, options: ReadOptions, use: (reader: HistoryReader) => T): T {
  const file = historyPath(path)
  let descriptor: number | undefined
  try {
    descriptor = file === '-' ? 0 : openSync(file, 'r')
    const isReplaced = file !== path && lacksPollResults(path)
    return use(new HistoryReader(fileSource(descriptor), isReplaced ? { ...options, note: TXT_NOTE } : options))
  } catch (error) {
    const shown = file === '-' ? 'standard input' : `'${file}'`
    // Readers know no path: their hints have `FILE` in its place, and some messages begin with the line.
    if (error instanceof TrialError && error.code === 'input')
      throw new TrialError(
        'input',
        `${shown}${error.message.startsWith('line ') ? ',' : ':'} ${error.message}`,
        error.hint?.replace('FILE', file === '-' ? 'FILE' : shellWord(file)),
      )
    const code = (error as NodeJS.ErrnoException).code
    if (code !== undefined && (error as NodeJS.ErrnoException).syscall !== undefined)
      throw new TrialError(
        'input',
        `cannot read ${shown}: ${(error as Error).message}`,
        'give the path of a history in JSON Lines or EDN',
      )
    throw error
  } finally {
    if (descriptor !== undefined && descriptor !== 0) closeSync(descriptor)
  }
}
