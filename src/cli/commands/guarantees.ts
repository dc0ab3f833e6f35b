/**
 * `trial guarantees`: shows what each configuration guarantees, measured in trials. Witnesses are runs that show what a
 * configuration does not guarantee.
 */
import { join } from 'node:path'
import type { Command } from 'commander'
import { trialCommand } from '../../artifacts/shell-command.ts'
import { DEFAULT_OUT, planFileOf, prepareOut, toJson } from '../../artifacts/write-artifacts.ts'
import { checkWritable, writeWhole } from '../../artifacts/write-file.ts'
import { buildId } from '../../trial/build-id.ts'
import { type CampaignTotals, defaultJobs } from '../../campaign/campaign.ts'
import { GUARANTEE_ROWS, type GuaranteeRow } from '../../campaign/guarantee-rows.ts'
import { measureGuarantees, type RowOutcome, rowsToRun, type RowVerdict } from '../../campaign/guarantees.ts'
import { type CommonFlags, packageVersion, runAction } from '../command-context.ts'
import { ExitCode, strongest } from '../../base/exit-code.ts'
import { onInterrupt } from '../interrupt.ts'
import type { Output } from '../output.ts'
import { duration, oneOf, wholeNumber } from '../suggest.ts'

interface GuaranteesFlags extends CommonFlags {
  readonly seed: string
  readonly time: string
  readonly row?: string[]
  readonly jobs?: string
  readonly json?: string | boolean
  readonly withoutMechanism?: boolean
}

export function defineGuarantees(command: Command): void {
  command
    .option('--seed <SEED>', 'base seed of the search for witnesses', '1')
    .option('--time <TIME>', 'target wall time; a row without enough trials takes longer', '80s')
    .option('--row <ID...>', `run only these rows: ${GUARANTEE_ROWS.map(({ id }) => id).join(', ')}`)
    .option('--jobs <N>', 'worker threads; default: all processors')
    .option('--json [FILE]', 'print or write the results as JSON')
    .option('--without-mechanism', 'disable the mechanism behind each row that holds, to show that the row then breaks')
    .addHelpText(
      'after',
      '\nExit codes: 0 every expectation is met, 1 a guaranteed row is broken, 2 a witness is missing or a row has ' +
        'too little evidence.\n',
    )
    .action((flags: GuaranteesFlags) => runAction(flags, output => guarantees(flags, output)))
}

const WORDS: Readonly<Record<RowVerdict, string>> = {
  holds: 'HOLDS',
  witnessed: 'WITNESSED',
  broken: 'BROKEN',
  missing: 'NO WITNESS',
  unproven: 'UNPROVEN',
}

async function guarantees(flags: GuaranteesFlags, output: Output): Promise<ExitCode> {
  const timeMs = duration('--time', flags.time)
  const ids = (flags.row ?? [])
    .flatMap(text => text.split(','))
    .map(id =>
      oneOf(
        'row',
        id,
        GUARANTEE_ROWS.map(row => row.id),
      ),
    )
  const jobs = flags.jobs === undefined ? defaultJobs() : wholeNumber('--jobs', flags.jobs, 1, 1_024)
  const quiet = flags.json === true
  const file = typeof flags.json === 'string' ? flags.json : undefined
  if (file !== undefined) checkWritable(file)
  output.note(
    `kafka-trial ${packageVersion()}, build ${buildId()}: the guarantees of Kafka 4.3, measured from seed ` +
      `${flags.seed}${flags.withoutMechanism === true ? ', each with its mechanism switched off' : ''}`,
  )
  output.note(
    'Every row simulates whole clusters (brokers, KRaft quorum, clients) under crashes, partitions, disk loss and ' +
      'clock skew.',
  )
  const interrupt = onInterrupt(output)
  const started = Date.now()
  /** Row -> the name by which its witness can be replayed. */
  const witnesses = new Map<string, string>()
  const outcomes = await measureGuarantees({
    baseSeed: flags.seed,
    rows: rowsToRun(ids),
    jobs,
    timeMs,
    withoutMechanism: flags.withoutMechanism === true,
    signal: interrupt.signal,
    onProgress: (row, totals) => output.progress(progress(row, totals)),
    onRow: outcome => {
      const witness = keepWitness(outcome, output)
      if (witness !== undefined) witnesses.set(outcome.row.id, witness)
      if (quiet) return
      for (const line of rowLines(outcome, witness, flags.withoutMechanism === true, output)) output.line(line)
    },
  }).finally(() => interrupt.done())
  const met = outcomes.filter(({ verdict }) => verdict === 'holds' || verdict === 'witnessed').length
  const rows = (): object[] => outcomes.map(outcome => rowJson(outcome, witnesses.get(outcome.row.id)))
  const json = (): string => toJson({ seed: flags.seed, build: buildId(), met, rows: rows() })
  if (quiet) output.line(json().trimEnd())
  else for (const line of summaryLines(outcomes, met, started, [...witnesses.values()][0])) output.line(line)
  if (file !== undefined) output.attempt(() => writeWhole(file, json()))
  if (interrupt.code !== undefined) return interrupt.code
  return strongest(
    ...outcomes.map(({ verdict, totals }) =>
      totals.crashes > 0
        ? ExitCode.Internal
        : verdict === 'broken'
          ? ExitCode.Invalid
          : verdict === 'missing' || verdict === 'unproven'
            ? ExitCode.Unknown
            : ExitCode.Valid,
    ),
    ExitCode.Valid,
  )
}

function summaryLines(
  outcomes: readonly RowOutcome[],
  met: number,
  started: number,
  witness: string | undefined,
): string[] {
  const trials = outcomes.reduce((sum, { totals }) => sum + totals.trials, 0)
  const hours = outcomes.reduce((sum, { totals }) => sum + totals.virtualUs, 0) / 3.6e9
  return [
    '',
    `${met} of ${outcomes.length} expectations met; ${trials} trials, ${hours.toFixed(2)} virtual hours in ` +
      `${((Date.now() - started) / 1000).toFixed(0)} s`,
    ...(witness === undefined ? [] : [`See a witness again, here the first: ${trialCommand('replay', witness)}`]),
  ]
}

function progress(row: GuaranteeRow, totals: CampaignTotals): string {
  return `${row.configuration}: ${totals.trials} trials, ${(totals.virtualUs / 1e6).toFixed(0)} virtual seconds`
}

/** @returns the token of the witness, or the path of the plan file that takes its place */
function keepWitness({ row, witness }: RowOutcome, output: Output): string | undefined {
  if (witness === undefined || witness.token !== undefined) return witness?.token
  const file = join(DEFAULT_OUT, `witness-${row.id}.trial.json`)
  output.attempt(() => {
    prepareOut(DEFAULT_OUT)
    writeWhole(file, toJson(planFileOf(witness)))
  })
  return file
}

function rowLines(
  { row, verdict, totals, witness, missedMarks, notes }: RowOutcome,
  name: string | undefined,
  isBroken: boolean,
  output: Output,
): string[] {
  const good = verdict === 'holds' || verdict === 'witnessed'
  const lines = [
    '',
    `${output.style(good ? 'green' : 'red', WORDS[verdict].padEnd(10))} ${output.style('bold', row.configuration)}`,
    `  claim     ${row.claim}`,
    `  expected  ${isBroken ? `breaks without its mechanism: ${row.without?.what}` : row.expected}`,
    `  run       ${totals.trials} trials, ${(totals.virtualUs / 3.6e9).toFixed(2)} virtual hours`,
    `  seen      ${seen(totals)}`,
  ]
  if (!isBroken) for (const note of notes) lines.push(`  measured  ${note}`)
  for (const mark of missedMarks) lines.push(`  missing   ${mark} was never reached`)
  if (witness !== undefined) {
    const { after } = witness
    lines.push(`  witness   ${name}`)
    lines.push(`            ${witness.finding.anomaly}: ${witness.finding.title}`)
    lines.push(
      `            ${after.operations} operations, ${after.faults} faults, ${after.servers} servers after ` +
        `${witness.executions} executions${witness.cutShort ? ' (shrinking cut short)' : ''}`,
    )
  }
  return lines
}

function seen(totals: CampaignTotals): string {
  const counts: Record<string, number> = {}
  for (const [name, count] of Object.entries(totals.anomalies)) counts[name.replace(':', ' ')] = count
  const text = Object.entries(counts)
    .map(([name, count]) => `${count} ${name}`)
    .join(', ')
  return `${text === '' ? 'nothing amiss' : text}${totals.unknown > 0 ? `; ${totals.unknown} trials unknown` : ''}`
}

function rowJson({ row, verdict, totals, witness, missedMarks, notes }: RowOutcome, name: string | undefined): object {
  return {
    id: row.id,
    configuration: row.configuration,
    claim: row.claim,
    expected: row.expected,
    verdict,
    trials: totals.trials,
    virtualHours: totals.virtualUs / 3.6e9,
    seen: totals.anomalies,
    missedMarks,
    notes,
    witness:
      witness === undefined
        ? null
        : {
            token: witness.token ?? null,
            file: witness.token === undefined ? name : null,
            anomaly: witness.finding.anomaly,
            title: witness.finding.title,
            size: witness.after,
            executions: witness.executions,
            cutShort: witness.cutShort,
          },
  }
}
