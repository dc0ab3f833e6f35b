/** Runs the experiments of a service that has a `command`, and sums them up as one trial. */
import { resolve } from 'node:path'
import type { Workload } from '../../../workloads/contract.ts'
import { reportFailure, type ReportedFailure } from '../../artifacts/report-failure.ts'
import { homeOf, reproduceLines } from '../../artifacts/reproduce-lines.ts'
import { pathHere, trialCommand } from '../../artifacts/shell-command.ts'
import { masked } from '../../base/secrets.ts'
import { count } from '../../base/words.ts'
import type { TrialSummary } from '../campaign.ts'
import { summaryOf } from '../campaign-trial.ts'
import { type Confirmed, RUNS } from '../../service/injection/confirm.ts'
import { limitsMet, secretsInData } from '../../service/injection/recording-warnings.ts'
import { roundText } from '../../service/injection/round.ts'
import { roundToken } from '../../service/injection/round-token.ts'
import { type PassOptions, type PassResult, runPass } from '../../service/injection/run-pass.ts'
import type { Session } from '../../service/injection/run-session.ts'
import { commandOf } from '../../service/workload/command-workload.ts'
import { ROUND_STATE } from '../../service/workload/round-state.ts'
import { findConfigFile } from '../../trial/input/load-config.ts'
import { type ShrunkFailure, unshrunk } from '../../trial/shrink-failure.ts'
import { mergeTrialNotes, NOTE_LEVELS } from '../../trial/users/notes.ts'
import { addPlaceCounts } from '../../trial/users/place-counts.ts'
import type { CampaignOutput } from '../campaign-record.ts'

export interface CommandRun extends Omit<PassOptions, 'note' | 'warn' | 'onRound'> {
  readonly out: string
  readonly writesReports: boolean
  readonly keepsTraces: boolean
  readonly failsOnClusterBug: boolean
  readonly configFile: string | undefined
  /** Gets the result of the failing run, or else of the last run. */
  readonly onSession?: (result: Session['result']) => void
  /** Those that define the service on the command line. */
  readonly words?: readonly string[] | undefined
}

const SHOWN_LINES = 15

/** @throws TrialError */
export async function runCommand(
  workload: Workload,
  run: CommandRun,
  output: CampaignOutput,
): Promise<Omit<TrialSummary, 'index'>> {
  const began = performance.now()
  const { name } = workload
  const warn = (sentence: string): void => output.warn(`warning: ${name}: ${masked(sentence)}`)
  const passed = await runPass(workload, {
    ...run,
    warn,
    note: sentence => output.note(`${name}: ${masked(sentence)}`),
    onRound: text => output.progress(`${name}: ${text}`, true),
  })
  const { verdict, reason, pass, sessions, failure } = passed
  if (verdict === 'unknown' && run.signal?.aborted !== true) explainUnknown(workload, passed, output)
  const deciding = failure?.session ?? sessions.at(-1)
  if (deciding !== undefined) run.onSession?.(deciding.result)
  passed.warnings.forEach(warn)
  const bug = failure === undefined ? clusterBugOf(sessions, workload) : undefined
  const failed = failure && (await report(failure, workload, run, output))
  const stored = run.writesReports ? (failure?.session ?? bug)?.plan : undefined
  new Set(sessions.flatMap(({ plan }) => limitsMet(plan))).forEach(warn)
  if (stored !== undefined) secretsInData(stored, commandOf(workload)!).forEach(warn)
  return {
    ...sumOf(passed),
    seed: run.seed,
    workload: name,
    verdict: bug !== undefined && run.failsOnClusterBug ? 'invalid' : verdict,
    wallMs: performance.now() - began,
    pass,
    ...(reason !== undefined && { reason }),
    ...(bug && (run.failsOnClusterBug ? { failure: bug } : { clusterBug: bug })),
    ...failed,
  }
}

function explainUnknown(workload: Workload, { sessions, pass }: PassResult, output: CampaignOutput): void {
  const last = sessions.findLast(({ result }) => result.verdict !== 'valid')
  for (const line of last?.output.slice(-SHOWN_LINES) ?? []) output.note(`  | ${line}`)
  const hasFed = last !== undefined && ROUND_STATE.in(last.outside).stored.size > 0
  if (!hasFed || pass.tried.length > 0 || commandOf(workload)!.definition.feeds.some(({ value }) => value)) return
  output.note(
    `hint: its records were {"id":1000001,"key":"k0"}; give what it expects, as in --value '{"orderId": {id}}', ` +
      `or let ${trialCommand('init')} find that. Files, logs and servers outside the trial are not seen`,
  )
}

function sumOf({ sessions }: PassResult) {
  const all = sessions.map(({ result }) => summaryOf(result, 0))
  const added = (counts: readonly (Readonly<Record<string, number>> | undefined)[]) => {
    const sums: Record<string, number> = {}
    for (const [name, times] of counts.flatMap(one => Object.entries(one ?? {}))) sums[name] = (sums[name] ?? 0) + times
    return sums
  }
  const [places, ...further] = all.flatMap(({ sideEffects }) => sideEffects ?? [])
  // Notes about waits and early crashes would depend on the load of the machine.
  const notes = mergeTrialNotes(all.flatMap(one => one.notes ?? [])).filter(
    ({ kind }) => kind === 'race' || NOTE_LEVELS[kind] === 'warning',
  )
  return {
    ...(notes.length > 0 && { notes: masked(notes) }),
    virtualUs: all.reduce((sum, { virtualUs }) => sum + virtualUs, 0),
    events: all.reduce((sum, { events }) => sum + events, 0),
    digest: all.at(-1)?.digest ?? '',
    marks: added(all.map(({ marks }) => marks)),
    anomalies: added(all.map(({ anomalies }) => anomalies)),
    allowedOfUsers: added(all.map(({ allowedOfUsers }) => allowedOfUsers)),
    known: all.flatMap(({ known }) => known),
    owed: all.at(-1)?.owed ?? [],
    ...(places && { sideEffects: further.reduce(addPlaceCounts, places) }),
  }
}

/** A recording is too long for a token. */
const recorded = (failed: Parameters<typeof unshrunk>[0]): ShrunkFailure => ({ ...unshrunk(failed), token: undefined })

function clusterBugOf(sessions: readonly Session[], workload: Workload): ShrunkFailure | undefined {
  for (const { plan, result } of sessions) {
    const finding = result.findings.find(({ status, isClusterBug }) => status === 'bad' && isClusterBug === true)
    if (finding !== undefined) return recorded({ plan, result, finding, workload })
  }
  return undefined
}

/** Replays the recording with a trace: the cluster's side, the databases and the check give the same again. */
async function report(
  confirmed: Confirmed,
  workload: Workload,
  run: CommandRun,
  output: CampaignOutput,
): Promise<{ readonly failure: ShrunkFailure; readonly reported: ReportedFailure }> {
  const { session, finding, rounds, instances, failed, input } = confirmed
  const { out, configFile, words } = run
  const token = roundToken({ workload: workload.name, anomaly: finding.anomaly, instances, rounds, input })
  const isFound = configFile === undefined || resolve(configFile) === findConfigFile(process.cwd())
  const repetition = {
    round: rounds.flat().length === 0 ? roundText([]) : rounds.map(roundText).join('; '),
    faults: rounds.flat().length,
    failed,
    runs: confirmed.sessions === 0 ? 1 : RUNS,
  }
  const home = homeOf(workload, configFile)
  const isOnlyInTest = home === 'test' && words === undefined
  const failure = recorded({ plan: session.plan, result: session.result, finding, workload })
  const { failure: reported, write } = await reportFailure(failure, workload, {
    out,
    write: run.writesReports,
    trace: run.keepsTraces,
    home,
    repeated: {
      token,
      isolate: run.isolate === true,
      command: isOnlyInTest
        ? reproduceLines({ home, target: token, anomaly: finding.anomaly, expect: 'valid' }).command
        : trialCommand(
            'replay',
            token,
            ...(run.isolate === true ? ['--isolate'] : []),
            ...(masked(words) ?? (isFound ? [] : ['--config', pathHere(configFile)])),
          ),
      faults:
        repetition.faults === 0
          ? 'None: it happens without any fault.'
          : `${repetition.faults === 1 ? 'One fault' : `${repetition.faults} faults`}: ${repetition.round}.`,
      howFound:
        `With ${count(instances, 'real process', 'real processes')}, it failed again in ${failed} of ` +
        `${count(repetition.runs, 'run')}. The token repeats that experiment; ` +
        'the folder of the report replays this run exactly.',
    },
  })
  const isWritten = output.attempt(write)
  return { failure, reported: { ...reported, token, repetition, ...(!isWritten && { report: null }) } }
}
