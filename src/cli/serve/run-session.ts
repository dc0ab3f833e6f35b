/** One session of `trial serve`: the cluster runs until its command ends or the user stops it, and is checked then. */
import { setTimeout } from 'node:timers/promises'
import { MechanismRecorder } from '../../../checkers/known-issues/mechanism-recorder.ts'
import { served } from '../../../workloads/served.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { reasonOf } from '../../base/files/write-file.ts'
import { US_PER_SECOND } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { Plan } from '../../plan/plan.ts'
import { LOOPBACK } from '../../backend/served/broker-port.ts'
import { ControlPort } from '../../backend/served/control-port.ts'
import { runCommand } from '../../backend/served/run-command.ts'
import { ServedCluster } from '../../backend/served/serve-cluster.ts'
import type { SessionRecorder } from '../../stored/recordings/session-recorder.ts'
import { observeUnsupported } from '../../backend/served/unsupported-protocols.ts'
import { LimitedTrace } from '../../simulator/trace/limited-trace.ts'
import { attributeRun } from '../../trial/attribution/attribute-findings.ts'
import { runServed } from '../../trial/run-plan.ts'
import type { RunningTrial } from '../../trial/running-trial.ts'
import type { Outcome, OutcomeCase } from '../../base/outcome.ts'
import { onInterrupt, SAME_KEY_MS } from '../interrupt.ts'
import type { CliOutput } from '../output.ts'
import { recordSession } from './record-session.ts'
import { reportSession } from './report-session.ts'
import type { ServeRequest } from './serve-request.ts'
import { timeSpan } from '../../base/text/words.ts'

/** A cluster that was held up for less is not worth a sentence. */
const TOLD_SLIP_US = US_PER_SECOND

/** The page of a longer session would take longer than most of them: an hour without traffic, or 3 MB of records. */
const MAX_TRACE = { events: 1_000_000, bytes: 32 << 20 }

/** With the ports that were free. */
export interface ServeSettings extends ServeRequest {
  readonly controlPort: number
  /** True if a reporter has taken standard output, so that the command must print to standard error. */
  readonly hasData: boolean
}

export async function runSession(request: ServeSettings, plan: Plan, output: CliOutput): Promise<Outcome> {
  const recorder = recordSession(request.out, plan)
  const mechanisms = new MechanismRecorder()
  const trace = new LimitedTrace(MAX_TRACE)
  let ended: CommandEnd | undefined
  let isServed = false
  const tellKept = (): void => output.warn(`the recording is kept: ${trialCommand('replay', recorder.folder)}`)
  try {
    const result = await runServed(
      plan,
      served,
      async trial => {
        ended = await serveClients(trial, request, recorder, output)
        isServed = true
        recorder.close()
      },
      { trace, observers: [mechanisms, observeUnsupported(({ message, hint }) => output.warn(`${message}; ${hint}`))] },
    )
    const recorded = { ...plan, served: { ...plan.served!, inputs: recorder.session } }
    const checked = await attributeRun({ plan: recorded, result, seen: mechanisms.seen }, served)
    const { outcome, isWritten } = reportSession({ plan: recorded, result: checked, trace }, request, output)
    // Without a report, the record is the only copy of the session.
    if (isWritten) recorder.remove()
    else tellKept()
    return ended === undefined ? outcome : withCommand(outcome, ended)
  } catch (error) {
    recorder.close()
    // A command that could not start leaves nothing to look at.
    if (!isServed && error instanceof TrialError && error.code === 'usage') recorder.remove()
    else tellKept()
    throw error
  } finally {
    if (recorder.failure !== undefined)
      output.warn(`the recording is incomplete, so a replay ends early: ${reasonOf(recorder.failure)}`)
  }
}

interface CommandEnd {
  readonly code: number
  readonly isInterrupted: boolean
}

/** The case does not quote the command, because its arguments may hold a password. */
function withCommand(outcome: Outcome, { code, isInterrupted }: CommandEnd): Outcome {
  const message = `the command ended with exit code ${code}`
  const status = code === 0 ? 'valid' : isInterrupted ? 'unknown' : 'invalid'
  const command: OutcomeCase = { name: 'command', status, message }
  return { ...outcome, cases: [...outcome.cases, command], ...(code !== 0 && { summary: message, exitCode: code }) }
}

/** Serves until the command has ended, or until Ctrl-C. Returns undefined if there is no command. */
async function serveClients(
  trial: RunningTrial,
  { words, port, users, faults, controlPort, hasData }: ServeSettings,
  recorder: SessionRecorder,
  output: CliOutput,
): Promise<CommandEnd | undefined> {
  let onError: (error: unknown) => void = () => {}
  const failure = new Promise<never>((_, reject) => {
    onError = reject
  })
  failure.catch(() => {})
  const warn = (sentence: string): void => output.warn(sentence)
  const cluster = new ServedCluster(trial, { firstPort: port, users, faults, record: recorder.add, onError, warn })
  const control = new ControlPort(cluster)
  const interrupt = onInterrupt(
    output,
    'the run ends and is checked; once more to stop at once, and check it later: ' +
      trialCommand('replay', recorder.folder),
  )
  try {
    await Promise.race([Promise.all([cluster.opened(), control.open(controlPort)]), failure])
    const servers = cluster.addresses.join(',')
    const address = `http://${LOOPBACK}:${controlPort}`
    output.note(`Kafka is at ${servers}, requests of tests go to ${address}`)
    if (faults !== undefined) output.note(`faults are generated from seed ${faults.seed}`)
    if (words.length === 0) output.note('Ctrl-C ends the run and checks it')
    const environment = { KAFKA_BOOTSTRAP_SERVERS: servers, KAFKA_TRIAL_CONTROL: address }
    const isStopped = new Promise<undefined>(resolve => {
      interrupt.signal.addEventListener('abort', () => resolve(undefined))
    })
    if (words.length === 0) return await Promise.race([isStopped, failure])
    const ended = runCommand(words, environment, hasData ? 'stderr' : 'stdout')
    const { code, signal } = await Promise.race([ended, failure])
    if (signal !== undefined) output.warn(`${signal} ended '${words.join(' ')}'`)
    return { code, isInterrupted: interrupt.signal.aborted }
  } finally {
    control.close()
    cluster.stop()
    // Then a second Ctrl-C ends the process at once, also in the midst of checking.
    if (interrupt.code !== undefined) await setTimeout(SAME_KEY_MS)
    interrupt.done()
    if (cluster.slippedUs > TOLD_SLIP_US)
      output.note(`this machine was busy: the cluster was paused for ${timeSpan(cluster.slippedUs / 1000)} in all`)
  }
}
