/** The terminal cuts a list of faults and a statement to a line, if a report has the rest. */
import { expect, it } from 'vitest'
import { withShortLines } from '../../reports/text/short-lines.ts'

const faults = (count: number): string =>
  Array.from({ length: count }, (_, at) => `at 2.5 s, broker-${at} crashes and restarts after 1.5 s`).join('; ')

it('counts the faults that do not fit, and keeps what was tested', () => {
  const line = (list: string): string =>
    `FAIL a\n  faults  12 faults: ${list}. Which of them are needed was not tested.`
  expect(withShortLines(line(faults(12)), 'report.html')).toBe(line(`${faults(2)}; and 10 more in the report`))
  expect(withShortLines(line(faults(12)), null)).toBe(line(faults(12)))
})

it('keeps the values and the condition of a long statement', () => {
  const step = (sql: string): string => `FAIL a\n> 3. a-1 runs \`${sql}\`, which changes 1 row. (a.js:11)`
  const values = "VALUES ('run-7', 'load-orders', 'started', 0) ON CONFLICT (run_id) DO"
  const sql =
    `INSERT INTO runs (run_id, job, status, rows_written) ${values} UPDATE ` +
    'SET status = excluded.status, rows_written = excluded.rows_written WHERE runs.version < 3'
  expect(withShortLines(step(sql), 'report.html')).toBe(
    step(`INSERT INTO runs (…) ${values.slice(0, -' DO'.length)} … WHERE runs.version < 3`),
  )
  const quoted = step('UPDATE `runs` SET `job` = 1')
  expect(withShortLines(quoted, 'report.html')).toBe(quoted)
})
