/** Reporters for programs: one JSON object for the campaign, or one line of JSON for each trial. */
import { existsSync, lstatSync, renameSync } from 'node:fs'
import { LineFile, writeWhole } from '../../base/files/write-file.ts'
import { allProblems, type CampaignOutcome, type DistinctFailure } from '../../campaign/campaign-outcome.ts'
import { risksOf } from '../../campaign/campaign-risks.ts'
import { warningLines } from '../../campaign/campaign-warnings.ts'
import { type EndRecord, valueOf } from '../../campaign/trial-record.ts'
import { notesIn } from '../../campaign/subjects/totals.ts'
import type { Reporter, ReporterDefinition, ReporterDestination } from './reporter.ts'
import { listingFilesOnce, writesThatNeverRan } from '../../base/runtime/code-counts.ts'
import { portableSeedOf } from '../../stored/seeds/portable-seed.ts'
import { storedKnown } from '../../stored/stored-known.ts'
import { expectedFailuresOf } from '../../campaign/summary/expected-lines.ts'
import { proposedEntries } from '../../campaign/summary/proposed-entries.ts'
import { entryLine } from '../../config/expected-failure.ts'
import { assumptionText } from '../../../checkers/assumptions.ts'

export const JSON_LINES: ReporterDefinition<CampaignOutcome> = { name: 'jsonl', isData: true, create: jsonLines }

export function campaignJson(outcome: CampaignOutcome): object {
  const { totals, failures, wallSeconds, campaign, unknownTrials, known, planned, ended } = outcome
  const expectedFailures = expectedFailuresOf(outcome)
  return {
    trials: totals.trials,
    planned,
    ended,
    valid: totals.valid,
    invalid: totals.invalid,
    unknown: totals.unknown,
    known: totals.known,
    expected: totals.expected,
    virtualSeconds: totals.virtualUs / 1e6,
    wallSeconds,
    failures: failures.map(failure => ({ ...failureJson(failure), entries: entriesOf(outcome, failure) })),
    clusterBugs: outcome.clusterBugs.map(failureJson),
    undecided: unknownTrials.map(({ seed, workload, reason, reasonCode, command, origin, token, report }) => ({
      seed,
      portableSeed: origin && portableSeedOf(origin),
      token,
      report,
      workload,
      reason,
      reasonCode,
      command,
    })),
    knownBehaviours: known.map(storedKnown),
    ...(expectedFailures.length > 0 && { expectedFailures }),
    sideEffects: Object.entries(outcome.workloads).flatMap(([workload, { sideEffects }]) =>
      sideEffects === undefined ? [] : [{ workload, ...sideEffects }],
    ),
    faultsAtWork: Object.entries(outcome.workloads).flatMap(([workload, { faultsAtWork }]) =>
      faultsAtWork === undefined ? [] : [{ workload, faults: faultsAtWork }],
    ),
    risks: risksOf(outcome),
    conditions: Object.entries(outcome.workloads).flatMap(([workload, { conditions }]) =>
      conditions === undefined ? [] : [{ workload, ...conditions, risks: undefined }],
    ),
    writesThatNeverRan: Object.entries(outcome.workloads).flatMap(([workload, { code }]) =>
      writesThatNeverRan(code).map(write => ({ workload, ...write })),
    ),
    passes: outcome.passes,
    notes: Object.entries(outcome.workloads).flatMap(([workload, own]) =>
      notesIn(own).map(note => ({ workload, ...note })),
    ),
    assumptions: Object.entries(outcome.workloads).flatMap(([workload, { assumptions = [] }]) =>
      assumptions.map(one => ({ workload, ...one, text: assumptionText(one) })),
    ),
    warnings: warningLines(outcome),
    problems: allProblems(outcome),
    unknownReasons: outcome.unknownReasons,
    baseSeed: campaign.baseSeed,
    build: campaign.build,
    marks: totals.marks,
    anomalies: totals.anomalies,
  }
}

/** A trial may need entries for further failures, so these are all entries that the workload needs. */
function entriesOf({ workloads }: CampaignOutcome, { workload }: DistinctFailure): readonly string[] | undefined {
  const entries = proposedEntries(workloads[workload]?.marks ?? {}).map(entryLine)
  return entries.length === 0 ? undefined : entries
}

function failureJson(failure: DistinctFailure): object {
  const { token, anomaly, digest, workload, seed, title, report, others, unlisted, isClusterBug, clusterNote } = failure
  const { program, causes, accept, needs, repetition, command, seedCommand } = failure
  return {
    token,
    anomaly,
    digest,
    workload,
    seed,
    portableSeed: failure.origin && portableSeedOf(failure.origin),
    title,
    report,
    others,
    unlisted,
    isClusterBug,
    clusterNote,
    program,
    causes,
    accept,
    needs,
    when: failure.when,
    wrongClocks: failure.wrongClocks,
    repetition,
    command,
    seedCommand,
  }
}

/**
 * Writes one line for each trial as it ends, and a last one when the campaign ends before all of its trials have run.
 * After a write error the file keeps its earlier lines and gets no more.
 */
function jsonLines({ output, path, isInput = false }: ReporterDestination): Reporter<CampaignOutcome> {
  let file: LineFile | undefined
  const held: string[] = []
  const shortened = listingFilesOnce()
  let isGivenUp = false
  const attempt = (use: (file: LineFile) => void): void => {
    if (path !== undefined && !isGivenUp) isGivenUp = !output.attempt(() => use((file ??= new LineFile(path))))
  }
  const write = (line: string): void => {
    if (path === undefined) output.json(line)
    else if (isInput) held.push(`${line}\n`)
    else attempt(open => open.write(line))
  }
  return {
    printsEverySeed: true,
    onFolded: () => void (path !== undefined && output.attempt(() => moveAside(path))),
    onResult: (trial, campaign) => write(JSON.stringify(valueOf(shortened(trial), campaign))),
    onEnd: ({ ended, totals: { trials }, planned, campaign }) => {
      const end: EndRecord = { ended, trials, planned, campaign }
      // An empty file would look like that of a shard that was killed.
      if (ended !== 'complete' || (planned === 0 && campaign.search === 'learning')) write(JSON.stringify(end))
      if (isInput) output.attempt(() => writeWhole(path!, held))
      else attempt(open => open.close())
    },
  }
}

/** Keeps the file of the earlier starter, whose lines cannot be written again. @returns a sentence if there is one */
function moveAside(path: string): string | undefined {
  if (lstatSync(path, { throwIfNoEntry: false })?.isFile() !== true) return undefined
  let number = 1
  while (existsSync(`${path}.${number}`)) number++
  renameSync(path, `${path}.${number}`)
  return `the earlier lines of '${path}' are now in '${path}.${number}'; give both files to merge`
}
