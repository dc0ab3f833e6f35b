/** The HTML page of a traced run. */
import { involvedParts } from '../../reports/page/involved-parts.ts'
import { packPage } from '../../reports/page/pack-page.ts'
import { withCalls } from '../../reports/page/page-calls.ts'
import type { PageData, WhatIf } from '../../reports/page/page-data.ts'
import { pageOperations } from '../../reports/page/page-operations.ts'
import { clientScript } from '../../reports/page/client-script.ts'
import { idsByOffset, withRecordIds } from '../../reports/page/record-ids.ts'
import { renderPage } from '../../reports/page/render-page.ts'
import { userOutput } from '../../reports/page/user-output.ts'
import { findSubject } from '../../reports/story/find-subject.ts'
import { userFacts } from '../../reports/story/user-facts.ts'
import { bodyText } from '../trace/trace-lines.ts'
import type { TracedRun } from './failure-report.ts'

/**
 * @param run with the `model` that `reportIn` gives; its commands find the plan even if it has no token
 * @param whatIf runs of the plan with one element switched off; absent when none were made
 */
export function failurePage(run: TracedRun, whatIf?: WhatIf): string {
  const { model, finding, timeline, trace, story, result, plan, userCode } = run
  const isOfUser = userCode !== undefined && finding?.checker === plan.workload
  const subject = isOfUser ? findSubject(finding, userFacts(timeline, trace).writes, timeline) : undefined
  // Findings about Kafka name records as the history does.
  const firstId = isOfUser || finding === undefined ? (userCode?.firstId ?? 0) : 0
  const history = firstId === 0 ? result.history : result.history.map(one => withRecordIds(one, firstId))
  const place = finding?.key === undefined ? null : { partition: finding.key, offset: finding.offset ?? null }
  const near = {
    time: story.findLast(({ time }) => time !== null)?.time ?? timeline.end,
    id: subject?.id ?? '',
  }
  const page: PageData = {
    title: model.verdict.whatBroke,
    focus: subject?.record ?? place,
    timeline,
    omittedMessages: 0,
    story,
    operations: withCalls(pageOperations(history, finding === undefined ? [] : [finding]), trace),
    whatIf: whatIf ?? null,
    involved: involvedParts(timeline, story, isOfUser),
    ...(userCode && {
      user: { code: model.code ?? {}, ids: idsByOffset(history), ...userOutput(timeline, trace, near) },
    }),
  }
  const bodyOf = (row: number): string => {
    const event = trace.at(row)
    return event.type === 'frame' ? bodyText(event.frame.body) : ''
  }
  return renderPage({ model, run: packPage(page, bodyOf, model.hostLabels), ...clientScript() })
}
