/** Refuses histories that certainly need more memory than the machine has, before they are read. */
import { totalMemory } from '../../base/runtime/machine-limits.ts'
import { TrialError } from '../../base/trial-error.ts'
import { type EstimatedSize, estimateSize } from '../../history/estimate-size.ts'
import { historyPath } from '../../history/history-file.ts'
import { shellWord } from '../../base/text/shell-word.ts'

/**
 * The least memory for one event: in a check that keeps the whole history, and in a check that keeps a few numbers of
 * each operation. Most checks need more. The low numbers ensure that no history is refused that would fit.
 */
const BYTES_OF_HELD_EVENT = 250
const BYTES_OF_EVENT = 25
/** The part of the memory that a check can use. */
const USABLE = 0.9
const GIGABYTE = 1e9

/** `isHeld`: the check keeps the whole history. @throws TrialError('input') */
export function refuseTooLarge(path: string, isHeld: boolean): void {
  const file = historyPath(path)
  const size = estimateSize(file)
  const error = size === undefined ? undefined : tooLarge(file, size, isHeld, totalMemory())
  if (error !== undefined) throw error
}

/** The error for a history of this size; undefined: it may fit. `memory`: in bytes. */
export function tooLarge(
  path: string,
  { bytes, events }: EstimatedSize,
  isHeld: boolean,
  memory: number,
): TrialError | undefined {
  const needed = events * (isHeld ? BYTES_OF_HELD_EVENT : BYTES_OF_EVENT)
  const usable = USABLE * memory
  if (needed <= usable) return undefined
  const lines = Math.floor((events * usable) / needed / 2)
  return new TrialError(
    'input',
    `'${path}' is too large to check here: about ${Math.round(events / 1e6)} million events in ` +
      `${inGigabytes(bytes)} need at least ${inGigabytes(needed)} of memory, and ${inGigabytes(usable)} can be used.`,
    `Check its beginning, with the same options: head -n ${roundDown(lines)} ${shellWord(path)} | trial check -`,
  )
}

function inGigabytes(bytes: number): string {
  return `${(bytes / GIGABYTE).toFixed(1)} GB`
}

/** Two significant digits. */
function roundDown(lines: number): number {
  const unit = 10 ** Math.max(0, Math.floor(Math.log10(lines)) - 1)
  return Math.floor(lines / unit) * unit
}
