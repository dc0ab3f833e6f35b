/** The HTML page of a traced run. */
import { packPage } from '../../reports/page/pack-page.ts'
import { withCalls } from '../../reports/page/page-calls.ts'
import type { PageData, WhatIf } from '../../reports/page/page-data.ts'
import { pageOperations } from '../../reports/page/page-operations.ts'
import { clientScript } from '../../reports/page/client-script.ts'
import { renderPage } from '../../reports/page/render-page.ts'
import { bodyText } from '../trace/trace-lines.ts'
import type { TracedRun } from './failure-report.ts'

/**
 * @param run with the `model` that `reportIn` gives; its commands find the plan even if it has no token
 * @param whatIf runs of the plan with one element switched off; absent when none were made
 */
export function failurePage(run: TracedRun, whatIf?: WhatIf): string {
  const { model, finding, timeline, trace, story, result } = run
  const page: PageData = {
    title: model.verdict.whatBroke,
    focus: finding?.key === undefined ? null : { partition: finding.key, offset: finding.offset ?? null },
    timeline,
    omittedMessages: 0,
    story,
    operations: withCalls(pageOperations(result.history, finding === undefined ? [] : [finding]), trace),
    whatIf: whatIf ?? null,
  }
  const packed = packPage(page, row => {
    const event = trace.at(row)
    return event.type === 'frame' ? bodyText(event.frame.body) : ''
  })
  return renderPage({ model, run: packed, ...clientScript() })
}
