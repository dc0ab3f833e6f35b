/** Makes the HTML page of a check; for a check that ended early, from the results so far. */
import { statSync } from 'node:fs'
import { basename } from 'node:path'
import { operationsOf } from '../../../reports/history/history-operations.ts'
import { historyReport } from '../../../reports/history/history-report.ts'
import { Latencies } from '../../../reports/history/latencies.ts'
import { type HistoryPage, renderHistory } from '../../../reports/history/render-history.ts'
import { clientScript } from '../../../reports/page/client-script.ts'
import { historyPath, withHistoryFile } from '../../history/history-file.ts'
import type { History, Operation } from '../../history/operation.ts'
import type { CheckOutcome, CheckRequest } from './check-request.ts'

const EVENTS_BETWEEN_TESTS = 1 << 14

type Shown = Pick<HistoryPage, 'operations' | 'latencies'>

export function pageOf(
  request: CheckRequest,
  { verdict, operations: total, results, cut, notes = [] }: CheckOutcome,
  shown: Shown = { operations: [] },
): string {
  const { path, dumps } = request
  const report = historyReport(
    {
      file: dumps === undefined ? basename(path) : `${basename(path)} → ${basename(dumps.output.path)}`,
      ...(dumps !== undefined && { unit: 'record' }),
      verdict,
      operations: total,
      notes: [
        ...notes,
        ...results.flatMap(({ reason }) => reason ?? []),
        ...(cut === undefined ? [] : [`The check ended early; ${cut.doing}.`]),
      ],
      checkedWith: request.model === undefined ? `checker ${request.checkers.join(', ')}` : `model ${request.model}`,
    },
    results,
  )
  return renderHistory({ report, ...shown, ...clientScript() })
}

/** A pipe gives its history only once. */
export const canReadAgain = (path: string): boolean =>
  path !== '-' && statSync(historyPath(path), { throwIfNoEntry: false })?.isFile() === true

/**
 * The operations that the page shows. Which ones is known only after the check, so the file is read again unless the
 * history is held in memory.
 */
export function operationsOfPage(
  { path, format, times }: CheckRequest,
  { results, operations: total }: CheckOutcome,
  held: History | undefined,
  expired: () => boolean,
): Shown {
  const list = operationsOf(results, total)
  const latencies = new Latencies()
  const add = (operation: Operation): void => {
    list.add(operation)
    latencies.add(operation)
  }
  let isWhole = true
  if (held === undefined)
    withHistoryFile(path, { times, ...(format === undefined ? {} : { format }) }, reader => {
      for (let operation = reader.next(); operation !== undefined; operation = reader.next()) {
        add(operation)
        isWhole = reader.count % EVENTS_BETWEEN_TESTS !== 0 || !expired()
        if (!isWhole) break
      }
    })
  else for (const operation of held) add(operation)
  return { operations: list.finish(), latencies: isWhole ? latencies.finish() : undefined }
}
