/**
 * Measures one check of a case in this process. Reads the file piece by piece and passes each piece to the checker.
 * Reading and checking are timed in turns, so only one piece of the history is in memory at a time.
 */
import { closeSync, openSync, writeSync } from 'node:fs'
import type { Verdict } from '../../checkers/contract.ts'
import { fileSource } from '../../src/history/byte-source.ts'
import { HistoryReader } from '../../src/history/history-reader.ts'
import { formatHistory } from '../../src/history/json-lines.ts'
import type { Operation } from '../../src/history/operation.ts'
import { processorSeconds } from '../detect/processor-time.ts'
import type { Case, CaseAnswer } from './case.ts'

export interface Measured {
  readonly verdict: Verdict
  readonly detail?: CaseAnswer['detail']
  readonly checkMs: number
  /** Processor time of checking, over all threads: more stable than `checkMs` on a shared machine. */
  readonly cpuMs: number
  readonly parseMs: number
  readonly peakMemoryMB: number
}

/**
 * Operations in a piece. Few, because `trial check` passes on each operation at once, while it is in the processor's
 * cache.
 */
const PIECE = 512

interface Spent {
  ms: number
  cpuMs: number
}

/** Runs `work` and adds its time to `spent`. Reading the clocks takes microseconds, which are not counted. */
function spend<T>(spent: Spent, work: () => T): T {
  const cpu = process.cpuUsage()
  const from = performance.now()
  const result = work()
  spent.ms += performance.now() - from
  const { user, system } = process.cpuUsage(cpu)
  spent.cpuMs += (user + system) / 1000
  return result
}

/** `limitSeconds` limits the processor time of the check. */
export function measureCase(one: Pick<Case, 'checker'>, path: string, limitSeconds?: number): Measured {
  const parsing: Spent = { ms: 0, cpuMs: 0 }
  const checking: Spent = { ms: 0, cpuMs: 0 }
  const from = processorSeconds()
  const deadline =
    limitSeconds === undefined ? undefined : () => processorSeconds() - from - parsing.cpuMs / 1000 > limitSeconds
  const checker = spend(checking, () => one.checker(deadline))
  const file = openSync(path, 'r')
  const reader = new HistoryReader(fileSource(file))
  const piece: Operation[] = []
  const read = (): void => {
    piece.length = 0
    for (let operation = reader.next(); operation !== undefined; operation = reader.next())
      if (piece.push(operation) === PIECE) return
  }
  const add = (): void => {
    for (const operation of piece) checker.add(operation)
  }
  do {
    spend(parsing, read)
    spend(checking, add)
  } while (piece.length > 0)
  const { verdict, detail } = spend(checking, checker.finish)
  closeSync(file)
  return {
    verdict,
    ...(detail === undefined ? {} : { detail }),
    checkMs: checking.ms,
    cpuMs: checking.cpuMs,
    parseMs: parsing.ms,
    peakMemoryMB: Math.round(process.resourceUsage().maxRSS / 1024),
  }
}

export function writeCase(one: Pick<Case, 'history'>, path: string): void {
  const file = openSync(path, 'w')
  for (const chunk of formatHistory(one.history())) writeSync(file, chunk)
  closeSync(file)
}
