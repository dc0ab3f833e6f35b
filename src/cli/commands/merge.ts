/** `trial merge FILE...`: one summary, one set of reports and one exit code for the shards of a campaign. */
import type { Command } from 'commander'
import { trialCommand } from '../../replay/shell-command.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { seedLogger } from '../../campaign/printed-seeds.ts'
import { missedThresholds } from '../../trial/coverage/coverage.ts'
import { clusterBugOption } from '../cluster-bug-option.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import type { ExitCode } from '../../base/exit-code.ts'
import type { CliOutput } from '../output.ts'
import { CAMPAIGN_REPORTERS, REPORTER_NAMES } from '../reporters/index.ts'
import { openReporters, reporterOption } from '../reporters/reporter-option.ts'
import type { CampaignOutcome } from '../../campaign/campaign-outcome.ts'
import { readThresholds, UNKNOWN_MEANINGS } from '../../campaign/request/campaign-settings.ts'
import { CampaignTally } from '../../campaign/campaign-tally.ts'
import { MergedFiles } from '../../campaign/merge-files.ts'
import { unknownPrinter } from '../../campaign/print-unknown.ts'
import { outcomeOfCampaign, printOutcome } from '../run/print-outcome.ts'
import { type CampaignName, failingOnClusterBug } from '../../campaign/trial-record.ts'
import { readSwitches } from '../../campaign/request/switches.ts'
import { oneOf } from '../suggest.ts'
import type { Switches } from '../../config/switches.ts'

interface MergeFlags extends CommonFlags, Switches {
  readonly reporter: string[]
  readonly unknown: string
  readonly out: string
  readonly requireMarks?: string
  readonly marks?: boolean
}

/** Stands in if all files are empty. */
const UNNAMED: CampaignName = { baseSeed: 'unknown', settings: '', trials: null, shard: null, build: 'unknown' }

export function defineMerge(command: Command): void {
  command
    .addOption(reporterOption(REPORTER_NAMES).default(['pretty']))
    .option('--unknown <WHAT>', 'what an unknown verdict means: fail, warn or ignore', 'fail')
    .option('--out <DIR>', 'where the printed seeds are kept for `trial replay`', DEFAULT_OUT)
    .addOption(clusterBugOption())
    .option(
      '--require-marks <FILE>',
      'JSON file with required counts of marks; exit code 4 if all shards together have fewer',
    )
    .option('--marks', 'print how often each mark was reached')
    .addHelpText(
      'after',
      `\nEach shard writes a file, and this command adds them up:\n` +
        `  ${trialCommand('run', '--seed', 'a', '--shard', '1/2', '--reporter', 'jsonl=1.jsonl')}\n` +
        `  ${trialCommand('run', '--seed', 'a', '--shard', '2/2', '--reporter', 'jsonl=2.jsonl')}\n` +
        `  ${trialCommand('merge', '1.jsonl', '2.jsonl', '--reporter', 'pretty,junit=results.xml')}\n`,
    )
    .action((files: string[], flags: MergeFlags) => runAction(flags, output => merge(files, flags, output)))
}

async function merge(files: readonly string[], flags: MergeFlags, output: CliOutput): Promise<ExitCode> {
  const unknown = oneOf('meaning of unknown', flags.unknown, UNKNOWN_MEANINGS)
  const thresholds = flags.requireMarks === undefined ? {} : readThresholds(flags.requireMarks)
  const reporters = openReporters(flags, output, [flags.requireMarks], { ...CAMPAIGN_REPORTERS, merged: files })
  const tally = new CampaignTally(unknown === 'fail')
  const { failOnClusterBug } = readSwitches(flags)
  const merged = new MergedFiles()
  // Read everything before a reporter begins its file: one of the files may be no report at all.
  const records = files.flatMap(path => [...merged.trialsIn(path)])
  const seeds = seedLogger({ out: flags.out, configFile: flags.config }, reporters.listeners, text => output.warn(text))
  for (const { trial: read, campaign } of records) {
    const trial = failOnClusterBug ? failingOnClusterBug(read) : read
    tally.add(trial)
    // A line does not tell whether real processes were isolated, so only its printed command starts them again.
    if (trial.origin !== undefined) seeds.onResult?.(trial, campaign)
    for (const reporter of reporters.listeners) reporter.onResult?.(trial, campaign)
  }
  if (merged.note !== undefined) output.note(merged.note)
  const missed = [...merged.missing, ...missedThresholds(tally.totals.marks, thresholds)]
  const outcome: CampaignOutcome = {
    ...tally.result,
    properties: Object.fromEntries(
      records.flatMap(({ trial: { workload, property } }) =>
        property === undefined ? [] : [[workload, property] as const],
      ),
    ),
    campaign: commonName(merged.campaigns),
    planned: merged.planned,
    ended: merged.missing.length === 0 ? 'complete' : 'interrupted',
    wallSeconds: null,
    unknownReasons: tally.unknownReasons,
    problems: [...missed, ...tally.problems],
  }
  const printUnknown = unknownPrinter(output)
  if (unknown !== 'ignore') for (const trial of outcome.unknownTrials) printUnknown(trial)
  const code = tally.exitCode(missed.length > 0)
  return printOutcome(outcomeOfCampaign(outcome, code), { showsMarks: flags.marks === true }, reporters, output)
}

/** The name of all campaigns together: their base seeds, builds and common defects. The rest is from the first. */
function commonName(campaigns: readonly CampaignName[]): CampaignName {
  const all = (values: readonly string[]): string => [...new Set(values)].join(', ')
  const [first = UNNAMED] = campaigns
  return {
    ...first,
    shard: null,
    defects: (first.defects ?? []).filter(id => campaigns.every(({ defects }) => defects?.includes(id))),
    baseSeed: all(campaigns.map(({ baseSeed }) => baseSeed)),
    build: all(campaigns.map(({ build }) => build)),
  }
}
