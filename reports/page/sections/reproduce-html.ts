/**
 * Renders the ways to reproduce a failure: the replay command, its seed and token, a regression test, and a summary.
 */
import { escapeHtml } from '../../html/escape.ts'
import type { ReportModel } from '../../report-model.ts'
import { causeLines } from '../../text/cause-lines.ts'
import { copyButton } from '../page-text.ts'
import { shownTime } from '../shown-time.ts'
import { withLine } from '../../callers.ts'

export function reproduceHtml(model: ReportModel): string {
  const { command, token, vitest, portableSeed } = model.reproduce
  // No command finds a workload that a plain script defines, so `reproduceLines` names an option of `runTrials`.
  const option = /^regressions: \[.*\]/.exec(command)?.[0]
  const copied = option ?? command
  const buttons = [
    copyButton('command', option === undefined ? 'Copy command' : 'Copy option'),
    ...(portableSeed === undefined ? [] : [copyButton('seed', 'Copy seed')]),
    ...(token === null ? [] : [copyButton('token', 'Copy token')]),
    ...(vitest === '' ? [] : [copyButton('vitest', 'Copy test')]),
    copyButton('summary', 'Copy summary'),
  ]
  return `<h2>Reproduce</h2>
<div class="repro">
<pre id="command">${escapeHtml(copied)}</pre>${option === undefined ? '' : '\n<p>Add this to the options of <code>runTrials</code>.</p>'}
<div class="row">${buttons.join('')}</div>
${token === null ? '<p class="dim">Without a token: the plan is in the file <code>repro.trial.json</code> beside this report.</p>' : `<span hidden id="token">${escapeHtml(token)}</span>`}
${vitest === '' ? '' : `<details><summary>As a regression test</summary><pre id="vitest">${escapeHtml(vitest)}</pre></details>`}
<span hidden id="summary">${escapeHtml(summaryText(model))}</span>
</div>`
}

/** The verdict as plain text, to be pasted into a ticket or a chat. */
function summaryText({ verdict, reproduce }: ReportModel): string {
  const { anomaly, whatBroke, promise, whatHappened, whyImpossible, whichFaults } = verdict
  const steps = whatHappened.map(step =>
    ['-', ...(step.time === undefined ? [] : [shownTime(step.time)]), withLine(step)].join(' '),
  )
  return [
    `${anomaly}: ${whatBroke}`,
    ...(promise === null ? [] : [`Kafka guarantees: ${promise.text} (${promise.link})`]),
    ...causeLines(verdict.causes).map(line => line.trim()),
    ...(verdict.wrongClocks === undefined ? [] : [verdict.wrongClocks.text]),
    ...(verdict.settings === undefined ? [] : [verdict.settings.text]),
    ...(steps.length === 0 ? [] : ['', ...steps, '']),
    ...(whyImpossible === '' ? [] : [whyImpossible]),
    `Faults: ${whichFaults}`,
    ...(reproduce.portableSeed === undefined ? [] : [`Seed: ${reproduce.portableSeed}`]),
    `Reproduce: ${reproduce.command}`,
  ].join('\n')
}
