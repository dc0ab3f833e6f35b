/** `trial confirm TOKEN|FILE|RUN`: tries whether a failure of the simulation happens on real Kafka. */
import { join } from 'node:path'
import { setImmediate as turn } from 'node:timers/promises'
import type { Command } from 'commander'
import type { Workload } from '../../../workloads/contract.ts'
import { probe } from '../../../workloads/probe/probe.ts'
import { PLAN_FILE } from '../../stored/run-folders/run-folder.ts'
import { describeKafkaRun } from '../../replay/kafka-report.ts'
import { type Home, homeOf } from '../../replay/reproduce-lines.ts'
import type { Reproduction } from '../../replay/reproduction.ts'
import {
  DEFAULT_OUT,
  folderOfToken,
  prepareOut,
  prepareReport,
  seedInName,
} from '../../replay/run-store/write-artifacts.ts'
import { findKafka, type InstallOptions } from '../../backend/kafka/jvm/kafka-install.ts'
import { openKafka } from '../../backend/kafka/jvm/open-kafka.ts'
import type { Outcome } from '../../base/outcome.ts'
import { TrialError } from '../../base/trial-error.ts'
import { askKafka, type Confirmation, MAX_TRIES } from '../../trial/confirm/confirm.ts'
import type { Hardened } from '../../trial/confirm/harden.ts'
import { asItIs, findingToConfirm, obstacleOf, prepare } from '../../trial/confirm/prepare.ts'
import { REHEARSALS } from '../../trial/confirm/rehearse.ts'
import { runOnKafka } from '../../trial/confirm/run-on-kafka.ts'
import type { WantedFinding } from '../../trial/confirm/same-finding.ts'
import { runAttributed } from '../../trial/attribution/attribute-findings.ts'
import { findConfigFile } from '../../trial/input/load-config.ts'
import { takesRuns } from '../takes-runs.ts'
import { confirmAnswers } from '../cluster/confirm-answers.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { confirmOutcome } from '../confirm-outcome.ts'
import { checkFlags } from '../given-flags.ts'
import { type Interrupt, onInterrupt } from '../interrupt.ts'
import { openRun } from '../named-run.ts'
import type { CliOutput } from '../output.ts'
import { openReporters, type ReporterFlags, withReporters } from '../reporters/reporter-option.ts'
import { printVerdict } from '../print-failure.ts'
import { KAFKA_HOME_HELP } from '../run/kafka-request.ts'
import { wholeNumber } from '../suggest.ts'

interface ConfirmFlags extends CommonFlags, ReporterFlags {
  readonly kafkaHome?: string
  readonly tries: string
  readonly out: string
  readonly report: boolean
}

export function defineConfirm(command: Command): void {
  withReporters(takesRuns(command))
    .option('--kafka-home <DIR>', KAFKA_HOME_HELP)
    .option('--tries <N>', 'runs on real brokers, at most; one more runs without faults', String(MAX_TRIES))
    .option('--out <DIR>', 'where reports go', DEFAULT_OUT)
    .option('--no-report', 'write no report')
    .addHelpText(
      'after',
      '\nNeeds a JDK 17 or newer. Exit code 1: seen. 0: not seen, which refutes nothing. 2: unknown.\n' +
        'For a token of `trial guarantees FILE`, the answers of real brokers are printed beside the simulated ones.\n',
    )
    .action((name: string, flags: ConfirmFlags) =>
      runAction(flags, async output => {
        const reporters = openReporters(flags, output, [name, join(name, PLAN_FILE), findConfigFile('.')])
        const interrupt = onInterrupt(output, 'interrupted: ending the servers')
        try {
          return reporters.deliver(await new Confirming(flags, output, interrupt).run(command, name))
        } catch (error) {
          if (interrupt.code === undefined) throw error
          const result = { answer: 'unknown', reason: 'interrupted' } as const
          return reporters.deliver(confirmOutcome(result, { name: 'confirm', message: result.reason }), interrupt.code)
        } finally {
          interrupt.done()
        }
      }),
    )
}

interface Subject {
  readonly reproduction: Reproduction
  readonly wanted: WantedFinding
  readonly home: Home
}

type Ready = Omit<Hardened, 'failures'>

class Confirming {
  private readonly flags: ConfirmFlags
  private readonly output: CliOutput
  private readonly interrupt: Interrupt
  private readonly tries: number

  constructor(flags: ConfirmFlags, output: CliOutput, interrupt: Interrupt) {
    this.flags = flags
    this.output = output
    this.interrupt = interrupt
    this.tries = wholeNumber('--tries', flags.tries, 1, 100)
  }

  async run(command: Command, name: string): Promise<Outcome> {
    const { flags, output } = this
    const { reproduction, file, config } = await openRun(name, flags, output)
    const given = flags.kafkaHome ?? process.env['TRIAL_KAFKA_HOME'] ?? config.run?.['kafkaHome']
    const install = { home: given ? String(given) : undefined, note: (text: string) => output.note(text) }
    if (reproduction.workload === probe) {
      const unused = { flags: ['--no-report'], why: 'is for failures of trials, and this comparison has no report' }
      checkFlags(command, output, [unused])
      const options = { install, tries: this.tries, signal: this.interrupt.signal }
      return confirmAnswers(reproduction.plan, options, output)
    }
    const { wanted, obstacle } = await this.failureOf(reproduction)
    const subject = { reproduction, wanted, home: homeOf(reproduction.workload, file) }
    if (obstacle !== undefined) return this.tell(subject, { answer: 'unknown', reason: obstacle, tries: 0 })
    // What is missing is asked for before anything slow.
    findKafka(install)
    if (flags.report) prepareOut(flags.out)
    const ready = await this.prepare(subject)
    if ('obstacle' in ready) return this.tell(subject, { answer: 'unknown', reason: ready.obstacle, tries: 0 })
    return this.tell(subject, await this.ask(ready, reproduction.workload, wanted, install))
  }

  private async failureOf({ plan, workload, isWitness, realKafka }: Reproduction) {
    if (realKafka?.finding !== undefined) return { wanted: realKafka.finding, obstacle: undefined }
    const { findings } = await runAttributed(plan, workload, { coverage: false })
    const finding = findingToConfirm(
      findings,
      findings.find(({ anomaly }) => isWitness?.(anomaly) === true),
    )
    if (finding === undefined)
      throw new TrialError(
        'input',
        'this run shows no anomaly in the simulation, so there is nothing to confirm',
        'give the token of a failure; `trial run --backend kafka` looks for failures on real brokers',
      )
    return { wanted: finding, obstacle: obstacleOf(plan, finding) }
  }

  private async prepare({ reproduction, wanted }: Subject): Promise<Ready | { readonly obstacle: string }> {
    const { plan, workload, realKafka } = reproduction
    const { output } = this
    output.note(`to confirm: ${nameOf(wanted)}, workload ${plan.workload}`)
    if (realKafka?.finding !== undefined) return asItIs(plan, workload)
    if (plan.defects.length > 0)
      output.note(`the plan has the defect ${plan.defects.join(', ')}, which real brokers do not get`)
    let runs = 0
    const prepared = await prepare(plan, workload, wanted, async () => {
      output.progress(`hardening the plan in the simulation: run ${++runs}`)
      // Signals wait while a run is simulated.
      await turn()
      this.interrupt.signal.throwIfAborted()
    })
    if ('failures' in prepared)
      output.note(`hardened: the plan fails in ${prepared.failures} of ${REHEARSALS} simulated runs with slow servers`)
    return prepared
  }

  private async ask(
    ready: Ready,
    workload: Workload,
    wanted: WantedFinding,
    install: InstallOptions,
  ): Promise<Confirmation> {
    const { output, tries } = this
    const group = await openKafka(install)
    try {
      return await askKafka({
        ...ready,
        wanted,
        tries,
        tell: line => output.note(line),
        run: (plan, what) => {
          const began = Date.now()
          const onTick = (): void => {
            this.interrupt.signal.throwIfAborted()
            output.progress(`${what}, on Kafka ${group.kafka.version}: ${Math.round((Date.now() - began) / 1_000)} s`)
          }
          return runOnKafka(plan, workload, { group, placement: ready.placement, onTick })
        },
      })
    } finally {
      await group.close()
    }
  }

  private tell(subject: Subject, confirmation: Confirmation): Outcome {
    const { output } = this
    const { answer, reason, tries, run, finding } = confirmation
    const { wanted } = subject
    const where = run === undefined ? 'real Kafka' : `Apache Kafka ${run.version}`
    const when = answer === 'seen' ? `, in try ${tries} of ${this.tries}` : ''
    const sentence = `${answer}: ${nameOf(finding ?? wanted)}, on ${where}${when}; ${reason}`
    output.line(output.style(answer === 'seen' ? 'red' : 'yellow', sentence))
    const report = this.writeReport(
      subject,
      confirmation,
      `By trial confirm on ${where}. Its result is '${answer}'${when}: ${reason}.`,
    )
    const { anomaly, guarantee, key = null } = wanted
    const seen = { kafka: run?.version ?? null, tries, seenAs: finding?.anomaly ?? null, report }
    const result = { answer, reason, anomaly, guarantee, key, ...seen }
    return confirmOutcome(result, { name: nameOf(wanted), message: sentence, details: finding?.title, report })
  }

  /** Also of a run that has not shown the failure: the logs of its servers may tell why. @returns the page */
  private writeReport(
    { reproduction, home }: Subject,
    { run, finding }: Confirmation,
    howFound: string,
  ): string | null {
    const { output, flags } = this
    if (run === undefined) return null
    const { token, plan, workload } = reproduction
    const name = token === undefined ? `seed-${seedInName(plan)}` : folderOfToken(token)
    const traced = describeKafkaRun(run, workload, { finding, home, name, howFound })
    const prepared = flags.report ? prepareReport(traced, flags.out, { trace: true }) : undefined
    const page = prepared !== undefined && output.attempt(prepared.write) ? prepared.report : null
    if (finding !== undefined) printVerdict(prepared?.model ?? traced.model, page, output)
    else if (page !== null) output.note(`the last run: ${page}`)
    return page
  }
}

const nameOf = ({ anomaly, key }: WantedFinding): string => (key === undefined ? anomaly : `${anomaly} on ${key}`)
