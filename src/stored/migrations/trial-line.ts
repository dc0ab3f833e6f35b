/** Lines of `--reporter jsonl` and of campaign files, in which the first versions wrote fewer fields. */
import { VALUE_EXEMPTIONS } from '../../../checkers/exemptions.ts'
import { type Fields, isFields } from '../../base/kinds.ts'
import { count } from '../../base/text/words.ts'
import { kindAndIndex } from '../stored-index.ts'
import { withMigratedOrigin } from './seed-origin.ts'

const EMPTY = { virtualUs: 0, wallMs: 0, events: 0, digest: '', marks: {}, anomalies: {}, known: [], owed: [] }

/** @param line may be damaged, since lines are checked afterwards */
export function migratedLine(line: unknown, replayCommand: (token: string) => string): unknown {
  if (!isFields(line)) return line
  const trial: Fields = { ...EMPTY, ...withMigratedOrigin(line) }
  const { campaign = campaignOfOne(trial), index, failure, clusterBug, notes, known, pass, sideEffects } = trial
  return {
    ...trial,
    campaign,
    ...(typeof index === 'number' && index < 0 && kindAndIndex(index, sweepsIn(campaign, pass))),
    // The first versions could not isolate real processes.
    ...(isFields(pass) && { pass: { network: { kind: 'open' }, ...pass } }),
    ...(isFields(sideEffects) &&
      Array.isArray(sideEffects['state']) && {
        sideEffects: { ...sideEffects, state: sideEffects['state'].map(migratedCoverage) },
      }),
    ...(isFields(failure) && { failure: wholeFailure(failure, trial, replayCommand) }),
    ...(isFields(clusterBug) && { clusterBug: wholeFailure(clusterBug, trial, replayCommand) }),
    ...(Array.isArray(known) && { known: known.map(migratedKnown) }),
    ...(Array.isArray(notes) && { notes: notes.map(migratedNote) }),
  }
}

/** Versions that did not name the sweeps of a campaign replayed no earlier failures. */
function sweepsIn(campaign: unknown, pass: unknown): number {
  const named = isFields(campaign) ? campaign['sweeps'] : undefined
  return Array.isArray(named) ? named.length : pass === undefined ? 0 : Infinity
}

/** A sink or column stays listed as not compared if its reason no longer exists, such as `per-process` of 0.7.0. */
function migratedCoverage(coverage: unknown): unknown {
  if (!isFields(coverage)) return coverage
  const { reason, uncompared, ...others } = coverage
  return {
    ...others,
    ...(Object.hasOwn(VALUE_EXEMPTIONS, String(reason)) && { reason }),
    ...(Array.isArray(uncompared) && { uncompared: uncompared.map(migratedCoverage) }),
  }
}

/** A trial that names no campaign stands for itself, so no other trial can be missing. */
const campaignOfOne = ({ seed, workload, digest }: Fields) => ({
  baseSeed: 'unknown',
  settings: JSON.stringify([seed, workload, digest]),
  trials: 1,
  shard: null,
  build: 'unknown',
})

/** Also gives a failure the workload and the seed of its trial, which no version stores twice. */
function wholeFailure(failure: Fields, { workload, seed, digest }: Fields, replayCommand: (token: string) => string) {
  const { token = null, anomaly = 'unknown', title = '' } = failure
  const command = typeof token === 'string' ? replayCommand(token) : 'none: the file names no token'
  return {
    token,
    anomaly,
    title,
    digest,
    key: null,
    workload,
    seed,
    command,
    report: null,
    text: `FAIL ${anomaly}  ${title}   workload ${workload}\n  replay  ${command}`,
    reason: `${workload} ${anomaly}`,
    isRepeated: false,
    ...failure,
  }
}

/** Lines have `fix` as `mend`. Up to version 0.8.0 they have no source, but only a client's name has a space. */
function migratedKnown(known: unknown): unknown {
  if (!isFields(known)) return known
  const { mend: fix, source = String(fix).includes(' ') ? 'client' : 'kafka', ...others } = known
  return { ...others, source, fix }
}

/** Up to version 0.7.0, two warnings about a sink had kinds of their own. */
function migratedNote(note: unknown): unknown {
  if (!isFields(note)) return note
  const { kind, amount, text } = note
  if (kind === 'dead-letter')
    return { ...note, kind: 'sink', text: `${count(Number(amount), 'record')} excused: ${text}` }
  return kind === 'state' ? { ...note, kind: 'sink' } : note
}
