/** Summarizes a failure as text for the terminal or a test's error message, and as Markdown for CI services. */
import { plainText } from '../../src/base/text/plain-text.ts'
import { NOT_YOUR_CODE } from '../cluster-bug-words.ts'
import { faultList } from '../fault-sentence.ts'
import { withLabels } from '../host-labels.ts'
import type { ReportModel, ReportStep } from '../report-model.ts'
import {
  acceptLines,
  causeLines,
  causeTitle,
  closingLines,
  field,
  ONLY_IF_INTENDED,
  toldCauses,
} from './cause-lines.ts'
import { markdownCode, markdownText } from './markdown.ts'
import { counterexampleParts } from '../counterexample.ts'
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { withLine } from '../callers.ts'

/**
 * `report` is the path of the HTML report, or null if none is written. `isVerbose` adds the details that are otherwise
 * only in that report.
 */
export function terminalDigest(model: ReportModel, report: string | null, isVerbose = report === null): string {
  const { verdict, reproduce } = withLabels(model)
  const steps = verdict.whatHappened
  const word = wordOf(verdict)
  const faults = faultList(model).length
  const tellsFaults = faults > 0 && steps.filter(isFault).length >= faults
  // A cause with a fix usually replaces the "why" line. That line stays for a user's own check, whose reason no cause
  // repeats, for a run without faults, where it may reveal a mistake in the service's definition, and for copies that
  // differ, because it names their fields.
  const needsWhy = faults === 0 || model.isOwnAnomaly === true || serviceEvidence(verdict).differsIn !== undefined
  const isExplained = !needsWhy && verdict.causes?.some(({ fix }) => fix) === true
  const lines = [
    `${word} ${verdict.anomaly}  ${verdict.whatBroke}   workload ${model.workload}`,
    ...counterexampleParts(verdict.counterexample).flatMap(part =>
      part.lines.map((line, index) => `  ${(index === 0 ? part.label : '').padEnd(8)}${line}`),
    ),
    ...storyLines(steps),
    ...(isVerbose || !isExplained ? field('why', verdict.whyImpossible) : []),
    ...field('program', verdict.program?.text),
    ...causeLines(verdict.causes, isVerbose),
    ...field('clock', verdict.wrongClocks?.text),
    ...field('when', verdict.when?.text),
    ...field('config', verdict.settings && `It ${verdict.settings.text}.`),
    ...acceptLines(verdict.accept),
    ...(isVerbose || !tellsFaults ? field('faults', verdict.whichFaults) : []),
    ...field('found', verdict.howFound),
    ...field('note', verdict.clusterNote),
    ...(isVerbose || word !== 'FAIL' ? field('note', ...(verdict.notes ?? [])) : []),
    ...field('warning', ...(verdict.warnings ?? [])),
    ...field('seed', reproduce.seedWithOptions ?? reproduce.portableSeed),
    ...closingLines(report, reproduce.command),
  ]
  return plainText(lines.join('\n'))
}

const storyLines = (steps: readonly ReportStep[]): string[] => [
  ...steps.map((step, index) => `${isMarked(step, steps) ? '>' : ' '} ${index + 1}. ${withLine(step)}`),
  ...(steps.some(step => isMarked(step, steps))
    ? ['  A ">" marks what concerns the finding, and a fault only if it was shown to be needed.']
    : []),
]

/** The story of the risk in a valid run, with its cause. */
export function riskStoryLines(model: ReportModel): string[] {
  const { verdict } = withLabels(model)
  return [...storyLines(verdict.whatHappened), ...causeLines(verdict.causes, false)].map(plainText)
}

const isFault = (step: ReportStep): boolean => step.isFault === true

/** A mark says nothing if every step has it, or if only the faults lack it and none of them was tested. */
function isMarked({ isOnChain }: ReportStep, steps: readonly ReportStep[]): boolean {
  const marksFaults = steps.some(step => isFault(step) && step.isOnChain)
  return isOnChain === true && steps.some(step => !step.isOnChain && (marksFaults || !isFault(step)))
}

/** Returns both the short and the verbose text, for a failure that another thread or process may print. */
export const digestTexts = (model: ReportModel, report: string | null) => ({
  text: terminalDigest(model, report),
  verboseText: terminalDigest(model, report, true),
})

function wordOf({ excuse, badge, isClusterBug, risk }: ReportModel['verdict']): string {
  if (isClusterBug === true) return NOT_YOUR_CODE
  if (risk !== undefined && badge !== 'VALID') return 'RISK'
  if (badge === 'UNKNOWN') return badge
  if (excuse !== null) return excuse === 'known' ? 'KNOWN' : 'SEEN'
  return badge === 'VALID' ? 'PASS' : 'FAIL'
}

/** The verdict as Markdown, for the job summaries of CI services. */
export function summaryMarkdown(model: ReportModel): string {
  const { verdict, reproduce } = withLabels(model)
  const subject = verdict.badge === 'UNKNOWN' && verdict.anomaly === 'valid' ? 'no verdict' : verdict.anomaly
  const { risk } = verdict
  const badge = verdict.isClusterBug === true ? NOT_YOUR_CODE : verdict.badge
  return [
    risk === undefined ? `## ${badge}: ${markdownText(subject)}` : `## RISK of ${markdownText(model.workload)}`,
    '',
    `**${markdownText(verdict.whatBroke)}**`,
    '',
    ...(risk ? [`A risk fails no campaign. It is a failure with ${markdownCode(risk.require)}.`, ''] : []),
    ...(verdict.clusterNote === undefined ? [] : [markdownText(verdict.clusterNote), '']),
    ...(verdict.warnings ?? []).flatMap(text => [`**Warning:** ${markdownText(text)}`, '']),
    // Use an indented code block, because the user's text could close a fenced one.
    ...counterexampleParts(verdict.counterexample).map(
      ({ title, lines }) => `${title}:\n\n${plainText(lines.join('\n')).replace(/^/gm, '    ')}\n`,
    ),
    verdict.promise === null
      ? ''
      : `What Kafka guarantees: ${markdownText(verdict.promise.text)} ([source](${verdict.promise.link}))`,
    '',
    ...verdict.whatHappened.map((step, index, steps) => {
      const text = markdownText(withLine(step))
      return `${index + 1}. ${isMarked(step, steps) ? `**${text}**` : text}`
    }),
    '',
    ...(verdict.whyImpossible === '' ? [] : [`Why that is wrong: ${markdownText(verdict.whyImpossible)}`, '']),
    ...(verdict.program === undefined ? [] : [`**Program at fault:** ${markdownText(verdict.program.text)}`, '']),
    ...toldCauses(verdict.causes).flatMap(({ code, texts, fix, docs, isSymptom }) => [
      `**${causeTitle(isSymptom)}** (\`${code}\`): ${markdownText(texts.join(' '))}`,
      '',
      ...(fix === undefined ? [] : [`**Usual fix:** ${markdownText(fix)}`, '']),
      `In the manual: ${markdownCode(docs)}`,
      '',
    ]),
    ...(verdict.wrongClocks === undefined ? [] : [`**Clocks:** ${markdownText(verdict.wrongClocks.text)}`, '']),
    ...(verdict.when === undefined ? [] : [`**Conditions:** ${markdownText(verdict.when.text)}`, '']),
    ...(verdict.settings === undefined ? [] : [`**Settings:** It ${markdownText(verdict.settings.text)}.`, '']),
    ...(!verdict.accept ? [] : [`${ONLY_IF_INTENDED} ${markdownCode(verdict.accept)}`, '']),
    `Which faults mattered: ${markdownText(verdict.whichFaults)}`,
    '',
    ...(verdict.howFound === undefined ? [] : [markdownText(verdict.howFound), '']),
    ...(reproduce.portableSeed === undefined ? [] : [`Seed: ${markdownCode(reproduce.portableSeed)}`, '']),
    '```',
    reproduce.command,
    '```',
    '',
  ].join('\n')
}
