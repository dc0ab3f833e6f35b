/** The HTML page of a traced run. */
import type { Finding } from '../../../checkers/contract.ts'
import { involvedParts } from '../../../reports/page/involved-parts.ts'
import { messageBodies } from '../../../reports/page/message-body.ts'
import { packPage } from '../../../reports/page/pack-page.ts'
import { withCalls } from '../../../reports/page/page-calls.ts'
import type { PageData, WhatIf } from '../../../reports/page/page-data.ts'
import { pageLabels } from '../../../reports/page/page-labels.ts'
import { pageOperations } from '../../../reports/page/page-operations.ts'
import { clientScript } from '../../../reports/page/client-script.ts'
import { idsByOffset, withRecordNames } from '../../../reports/page/record-ids.ts'
import { renderPage } from '../../../reports/page/render-page.ts'
import { stepExchange } from '../../../reports/page/step-exchange.ts'
import { inputLines, userOutput } from '../../../reports/page/user-output.ts'
import { findSubject } from '../../../reports/story/find-subject.ts'
import { lastAppendOf } from '../../../reports/story/cluster/sent-record.ts'
import { clientActivity } from '../../../reports/story/observed-events.ts'
import type { Timeline } from '../../../reports/trace/timeline/timeline.ts'
import { isOfRegister } from '../../../workloads/clients/register-client.ts'
import type { Json } from '../../history/operation.ts'
import type { TracedRun } from '../failure-report.ts'
import { operationName } from '../operation-name.ts'

/**
 * @param run with the `model` that `reportIn` gives; its commands find the plan even if it has no token
 * @param whatIf runs of the plan with one element switched off; absent when none were made
 * @param campaign the address of the page of its campaign
 */
export function failurePage(run: TracedRun, whatIf?: WhatIf, campaign?: string): string {
  const { model, timeline, trace, story, result, plan, userCode, inputs = [] } = run
  const finding = run.subject ?? run.finding
  const isOfUser = userCode !== undefined && finding?.checker === plan.workload
  const subject = isOfUser ? findSubject(finding, clientActivity(timeline, trace).writes, timeline) : undefined
  const nameOf = recordNames(run, finding)
  const history = nameOf === undefined ? result.history : result.history.map(one => withRecordNames(one, nameOf))
  const operations = withCalls(pageOperations(history, finding === undefined ? [] : [finding]), trace)
  const near = {
    time: story.find(({ isDecisive }) => isDecisive)?.time ?? timeline.end,
    id: subject?.id ?? '',
  }
  const { writes } = run.continued?.trace === trace ? run.continued : run
  const page: PageData = {
    title: model.verdict.whatBroke,
    focus: subject?.record ?? (finding && placeOf(finding, timeline)) ?? null,
    timeline,
    omittedMessages: 0,
    story,
    details: story.map((step, index) => ({
      ...stepExchange(step, { timeline, trace, history: result.history }),
      why: model.verdict.whatHappened[index]!.why!,
    })),
    operations,
    input: inputLines(inputs, operations, near),
    whatIf: whatIf ?? null,
    involved: involvedParts(timeline, story, isOfUser),
    ...(userCode && {
      user: { code: model.code ?? {}, ids: idsByOffset(history), ...userOutput({ timeline, trace, writes }, near) },
    }),
  }
  const packed = packPage(page, messageBodies(timeline, trace), pageLabels(model.hostLabels))
  return renderPage({ model, run: packed, campaign, ...clientScript() })
}

/** Findings about Kafka name records as the history does, and other findings as their application does. */
function recordNames({ plan, userCode }: TracedRun, finding: Finding | undefined): ((id: number) => Json) | undefined {
  if (userCode !== undefined)
    return finding === undefined || finding.checker === plan.workload ? id => userCode.firstId + id : undefined
  if (finding?.anomaly !== 'nonlinearizable') return undefined
  const commands = new Map(plan.operations.filter(isOfRegister).map(one => [one.id, operationName(one)]))
  return id => commands.get(id) ?? id
}

function placeOf(finding: Finding, timeline: Timeline): PageData['focus'] {
  const { key, offset } = finding
  if (key === undefined) return null
  return (
    (offset === undefined ? lastAppendOf(finding, timeline) : undefined) ?? { partition: key, offset: offset ?? null }
  )
}
