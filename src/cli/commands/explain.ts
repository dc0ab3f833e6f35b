/** `trial explain THING` explains an anomaly, reason code, defect, fix, guarantee, checker, fault, exit code or run. */
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import type { Command } from 'commander'
import { type Anomaly, ANOMALIES, findAnomaly, promiseOf } from '../../../checkers/anomalies.ts'
import { testedAdvice } from '../../../checkers/catalogue/client-settings.ts'
import { entryOf } from '../../../checkers/catalogue/cause-entries.ts'
import { type CauseCode, type Mistake, MISTAKES } from '../../../checkers/catalogue/mistakes.ts'
import { GUARANTEES } from '../../../checkers/guarantees.ts'
import { CHECKERS } from '../../../checkers/index.ts'
import { elleName, ourName } from '../../../checkers/isolation/elle-names.ts'
import { LATEST } from '../../stored/run-folders/stored-runs.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { TrialError } from '../../base/trial-error.ts'
import { DEFECTS } from '../../catalogue/defects.ts'
import { describeEvidence } from '../../catalogue/known-issues/evidence.ts'
import { describeFixCost } from '../../catalogue/known-issues/fix-costs.ts'
import { SCENE_TEXTS } from '../../catalogue/known-issues/generated/scene-texts.ts'
import { needsOfIssue } from '../../catalogue/known-issues/issue-needs.ts'
import { KNOWN_ISSUES } from '../../catalogue/known-issues/known-issues.ts'
import { describeUpstream } from '../../catalogue/known-issues/upstream.ts'
import { type InModes, MODE_NAMES } from '../../config/metadata-modes.ts'
import { describeFault, FAULT_DESCRIPTIONS } from '../../nemesis/describe-fault.ts'
import { describeNemesisFault } from '../../plan/nemesis-plan.ts'
import { withoutHolds } from '../../nemesis/holds.ts'
import type { FaultKind } from '../../nemesis/fault.ts'
import { describeChoice } from '../../plan/shrink/describe-choice.ts'
import { takesRuns } from '../takes-runs.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import type { CliOutput } from '../output.ts'
import { openRun } from '../named-run.ts'
import { isPortableSeed, isToken } from '../../base/names/token-form.ts'
import { EXIT_CODE_MEANINGS, ExitCode } from '../../base/exit-code.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { closest } from '../suggest.ts'
import { count } from '../../base/text/words.ts'
import { checkFlags } from '../given-flags.ts'
import { REASON_CODES, type ReasonCode } from '../../../checkers/catalogue/reason-codes.ts'
import { usualFix } from '../../../checkers/catalogue/repeating-fixes.ts'

interface ExplainFlags extends CommonFlags {
  readonly out: string
}

export function defineExplain(command: Command): void {
  takesRuns(command)
    .option('--out <DIR>', 'where `latest` is looked for', DEFAULT_OUT)
    .action((thing: string, flags: ExplainFlags) =>
      runAction(flags, async output => {
        checkFlags(command, output, [!isRun(thing) && { flags: ['--out', '--config'], why: 'is for a token or a run' }])
        for (const line of isRun(thing) ? await explainRun(thing, flags, output) : explainName(thing)) output.line(line)
        return ExitCode.Valid
      }),
    )
}

/** True for a token or a portable seed, for `latest`, and for the path of a plan file or of a run. */
const isRun = (thing: string): boolean =>
  isToken(thing) || isPortableSeed(thing) || basename(thing) === LATEST || (/[./\\]/.test(thing) && existsSync(thing))

/** @throws TrialError('usage') for an unknown name */
export function explainName(name: string): string[] {
  const lines =
    explainAnomaly(name) ??
    explainCause(name) ??
    explainReason(name) ??
    explainBugOfKafka(name) ??
    explainGuarantee(name) ??
    explainChecker(name) ??
    explainFault(name) ??
    explainExitCode(name)
  if (lines === undefined) throw nothingCalled(name)
  return lines
}

function explainAnomaly(name: string): string[] | undefined {
  const anomaly = findAnomaly(ourName(name))
  const elles = anomaly?.models === undefined ? undefined : elleName(anomaly.id)
  return (
    anomaly && [
      `${anomaly.id}: ${anomaly.title} (found by ${anomaly.checker})`,
      ...(elles === undefined ? [] : [`Elle calls it ${elles}.`]),
      '',
      anomaly.definition,
      '',
      ...promiseLines(anomaly),
      '',
      'For example:',
      ...anomaly.example.map(line => `  ${line}`),
      '',
      `Possible false alarms: ${anomaly.falseAlarm}`,
    ]
  )
}

function explainCause(name: string): string[] | undefined {
  if (!Object.hasOwn(MISTAKES, name)) return undefined
  const { evidence, isSymptom }: Mistake = MISTAKES[name as CauseCode]
  const fix = usualFix(name as CauseCode)
  return [
    `${name}: a ${isSymptom ? 'symptom' : 'cause'} of failures in your code`,
    '',
    evidence,
    ...(fix === undefined ? [] : ['', `Usual fix: ${fix}`]),
    ...testedAdvice(name as CauseCode).map(sentence => `  ${sentence}`),
    '',
    `In the manual: kafka-trial/${entryOf(name as CauseCode)}`,
  ]
}

function explainReason(name: string): string[] | undefined {
  if (!Object.hasOwn(REASON_CODES, name)) return undefined
  const withoutLinks = (text: string): string => text.replace(/\[([^[\]]+)\]\([^)]+\)/g, '$1')
  const [meaning, ...remedies] = REASON_CODES[name as ReasonCode]
  return [
    `${name}: a reason for an unknown verdict`,
    '',
    withoutLinks(meaning),
    '',
    ...remedies.map(remedy => `- ${withoutLinks(remedy)}`),
    '',
    `In the manual: kafka-trial/docs/guides/troubleshooting.md#${name}`,
  ]
}

const ORACLES = {
  S: 'clients as a safety violation',
  L: 'clients as lack of progress',
  W: 'white-box invariants only',
} as const

const onlyIn = ({ only }: InModes): string[] => (only === undefined ? [] : [`Only ${MODE_NAMES[only]} has it.`])
const modeFlags = ({ only }: InModes): string[] => (only === 'zookeeper' ? ['--metadata', only] : [])

/** One ticket can name both a historical defect and a known issue. */
function explainBugOfKafka(name: string): string[] | undefined {
  const defect = explainDefect(name)
  const issue = explainKnownIssue(name)
  return defect && issue ? [...defect, '', ...issue] : (defect ?? issue)
}

function explainDefect(name: string): string[] | undefined {
  const defect = DEFECTS.find(({ id }) => id === name)
  if (defect === undefined) return undefined
  const { id, area, fixedIn, depth, oracle, mechanism } = defect
  const fix = fixedIn === '' ? 'fixed in no release' : `fixed in ${fixedIn}`
  const where = area === 'zookeeper' ? 'ZooKeeper' : `Kafka's ${area} code`
  return [
    `${id}: a defect of ${where}, ${fix}; depth ${depth} of 5, seen by ${ORACLES[oracle]}`,
    '',
    mechanism,
    ...onlyIn(defect),
    '',
    `Switch it on: ${trialCommand('run', ...modeFlags(defect), '--defect', id, '--until-failure')}`,
  ]
}

function explainKnownIssue(name: string): string[] | undefined {
  const issue = KNOWN_ISSUES.find(({ id }) => id === name)
  return (
    issue && [
      `${issue.id}: a known issue of Kafka ${issue.only === 'zookeeper' ? '3.9.1' : '4.3.1'} that breaks a guarantee`,
      '',
      issue.mechanism,
      ...onlyIn(issue),
      ...(issue.inZooKeeperMode === undefined ? [] : [`In ZooKeeper mode: ${issue.inZooKeeperMode}`]),
      '',
      `Needs: it ${needsOfIssue(issue.id)}.`,
      `Real Kafka: ${describeEvidence(issue.id, SCENE_TEXTS)}`,
      `Upstream: ${describeUpstream(issue.upstream, (title, link) => `${title} (${link})`)}`,
      '',
      issue.link,
      `Switch it off: ${trialCommand('run', ...modeFlags(issue), '--fix', issue.id)}`,
      ...describeFixCost(issue.id),
    ]
  )
}

function explainGuarantee(name: string): string[] | undefined {
  const guarantee = GUARANTEES.find(({ id }) => id === name)
  if (guarantee === undefined) return undefined
  const breaking = ANOMALIES.filter(
    ({ forbiddenBy }) => forbiddenBy !== 'never' && forbiddenBy.includes(guarantee.id as never),
  )
  return [`${guarantee.id}: ${guarantee.promise}`, guarantee.link, '', `Broken by: ${idsOf(breaking)}`]
}

function explainChecker(name: string): string[] | undefined {
  const checker = CHECKERS.find(one => one.name === name)
  if (checker === undefined) return undefined
  const found = ANOMALIES.filter(anomaly => anomaly.checker === name)
  return [`${checker.name} (${checker.kind}): ${checker.describes}`, '', `Finds: ${idsOf(found)}`]
}

function idsOf(anomalies: readonly Anomaly[]): string {
  return anomalies.map(({ id }) => id).join(', ')
}

function explainFault(name: string): string[] | undefined {
  return Object.hasOwn(FAULT_DESCRIPTIONS, name) ? [`${name}: ${FAULT_DESCRIPTIONS[name as FaultKind]}`] : undefined
}

function explainExitCode(name: string): string[] | undefined {
  const meaning = EXIT_CODE_MEANINGS[Number(name)]
  return meaning === undefined ? undefined : [`exit code ${name}: ${meaning}`]
}

function nothingCalled(name: string): TrialError {
  const known = [...ANOMALIES, ...DEFECTS, ...KNOWN_ISSUES, ...GUARANTEES]
    .map(({ id }) => id)
    .concat(
      CHECKERS.map(checker => checker.name),
      Object.keys(FAULT_DESCRIPTIONS),
      Object.keys(MISTAKES),
      Object.keys(REASON_CODES),
    )
  const near = closest(name, known)
  return new TrialError(
    'usage',
    `there is nothing called '${name}' to explain`,
    near === undefined
      ? 'give an anomaly, reason code, defect, fix, guarantee, checker, fault, exit code or token; see `trial list`'
      : `did you mean '${near}'?`,
  )
}

/** What forbids the anomaly, such as a guarantee of Kafka or consistency models, with a link to its documentation. */
function promiseLines(anomaly: Anomaly): string[] {
  const promise = anomaly.promise ?? promiseOf(anomaly)?.promise
  const link = anomaly.link ?? promiseOf(anomaly)?.link
  const links = link === undefined ? [] : [`  ${link}`]
  if (anomaly.forbiddenBy === 'never') return ['Nothing forbids it: it is only counted.', ...links]
  if (anomaly.models !== undefined)
    return [`The weakest consistency models that forbid it: ${anomaly.models.join(', ')}.`, ...links]
  return [promise === undefined ? 'No configuration allows it.' : `It breaks: ${promise}`, ...links]
}

async function explainRun(name: string, flags: ExplainFlags, output: CliOutput): Promise<string[]> {
  const { plan, sameBuild } = (await openRun(name, flags, output)).reproduction
  return [
    `workload ${plan.workload}, seed ${plan.seed}; made by ${sameBuild === true ? 'this build' : 'another build'}`,
    `defects ${plan.defects.join(', ') || 'none'}; fixes ${plan.fixes.join(', ') || 'none'}; wire ${plan.wire}`,
    `servers: ${plan.cluster.servers.map(({ host }) => host).join(', ')}`,
    `topics: ` +
      `${plan.topics.map(({ name, partitions, replicationFactor }) => `${name} (${count(partitions, 'partition')}, RF ${replicationFactor})`).join(', ')}`,
    `${count(plan.operations.length, 'client operation')} by ${plan.clients.map(({ host, kind }) => `${host} (${kind})`).join(', ')}`,
    ...withoutHolds(plan.faults).map(fault => `fault: ${describeFault(fault, plan.faults)}`),
    ...(plan.nemesis ? (plan.nemesis.only?.map(describeNemesisFault) ?? ['all faults of the nemesis']) : []),
    ...(plan.choices.mode === 'explicit'
      ? plan.choices.fired.map(choice => `randomness: ${describeChoice(choice)}`)
      : ['randomness: generated']),
  ]
}
