/** The tables of the exceptions that the verdict on a service makes. */
import { CALL_EXEMPTIONS, GENERAL_EXEMPTIONS, STEP_EXEMPTIONS, VALUE_EXEMPTIONS } from '../../checkers/exemptions.ts'
import type { VerdictExemption } from '../../checkers/exemptions.ts'
import { markdownTable } from '../../src/base/text/table.ts'

function section(heading: string, exceptions: Readonly<Record<string, VerdictExemption>>): string {
  const rows = Object.entries(exceptions).map(([code, one]) => [`\`${code}\``, one.evidence, one.limit, one.beyond])
  return [`### ${heading}`, '', ...markdownTable(['exception', 'evidence', 'limit', 'beyond the limit'], rows)].join(
    '\n',
  )
}

export const exceptionsReference = (): string =>
  [
    section('Steps', STEP_EXEMPTIONS),
    section('Values that are not compared', VALUE_EXEMPTIONS),
    section('Whole sinks and trials', GENERAL_EXEMPTIONS),
    section('Calls of an API, and recovery', CALL_EXEMPTIONS),
  ].join('\n\n')
