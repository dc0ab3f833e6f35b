/** The tables of the exceptions that the verdict on a service makes. */
import { CALL_EXCEPTIONS, GENERAL_EXCEPTIONS, STEP_EXCEPTIONS, VALUE_EXCEPTIONS } from '../../checkers/exceptions.ts'
import type { VerdictException } from '../../checkers/exceptions.ts'
import { markdownTable } from '../../src/cli/table.ts'

function section(heading: string, exceptions: Readonly<Record<string, VerdictException>>): string {
  const rows = Object.entries(exceptions).map(([code, one]) => [`\`${code}\``, one.evidence, one.limit, one.beyond])
  return [`### ${heading}`, '', ...markdownTable(['exception', 'evidence', 'limit', 'beyond the limit'], rows)].join(
    '\n',
  )
}

export const exceptionsReference = (): string =>
  [
    section('Steps', STEP_EXCEPTIONS),
    section('Values that are not compared', VALUE_EXCEPTIONS),
    section('Whole sinks and trials', GENERAL_EXCEPTIONS),
    section('Calls of an API, and recovery', CALL_EXCEPTIONS),
  ].join('\n\n')
