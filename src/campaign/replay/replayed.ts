/** The settings and the result of a replay, which are the same for every kind of run. */
import type { SinkCounts, Verdict } from '../../../checkers/contract.ts'
import type { TestCase } from '../../../reports/report-model.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { ReportedFailure } from '../../replay/run-store/report-failure.ts'
import type { TrialResult } from '../../trial/trial-result.ts'
import type { ReplayedPin, ReplayRequest } from '../../replay/replay-pin.ts'
import type { Switches } from '../../config/switches.ts'
import type { ReasonCode } from '../../../checkers/catalogue/reason-codes.ts'
import { assumedTexts, type Assumption, assumptionsIn, mergeAssumptions } from '../../../checkers/assumptions.ts'

export interface ReplaySettings extends Pick<ReplayRequest, 'fixes' | 'isExact' | 'signal'> {
  readonly workloads: readonly Workload[]
  readonly configFile?: string | undefined
  /** The test that defines the workloads. */
  readonly test?: TestCase | undefined
  readonly out: string
  /** How much to produce. `verdict` runs a plan as written and without a trace, and `story` writes no file. */
  readonly detail: 'verdict' | 'story' | 'report' | 'report and trace'
  /** The number of runs without one fault or operation that the report compares. */
  readonly whatIfRuns?: number | undefined
  /** What a test expects: `valid` or an anomaly. A plan then gets a report only if it fails the test. */
  readonly expect?: string
  readonly switches: Switches
  /** Called with the anomaly of a failing plan, before it is explained. */
  readonly onFound?: (anomaly: string) => void
  /** A service that the command line defines, and the words that define it. */
  readonly ownService?: { readonly workload: Workload; readonly words: readonly string[] } | undefined
  /** The flags of `trial client`. No command is ever taken from a token or a stored run. */
  readonly programs?: Partial<Record<'producer' | 'consumer' | 'outage' | 'recovery', string | undefined>>
}

type ReplayedFailure = Pick<
  ReportedFailure,
  'anomaly' | 'title' | 'text' | 'verboseText' | 'token' | 'command' | 'report'
>

/** Only a plan has the fields of `ReplayedPin`, except for `hasMissedFaults`. */
export interface Replayed extends Partial<ReplayedPin> {
  readonly workload: string
  /** A cluster bug makes the verdict invalid only with `failOnClusterBug`. */
  readonly verdict: Verdict
  /** Why the verdict is unknown. Real processes may also explain their other verdicts. */
  readonly reason: string | undefined
  readonly reasonCode?: ReasonCode | undefined
  /** The result of the run that has decided. Undefined if real processes have not finished any run. */
  readonly result: TrialResult | undefined
  /** What was checked in the runs of real processes. A plan has this in its result. */
  readonly sideEffects?: SinkCounts | undefined
  /** What the runs of real processes have assumed. */
  readonly assumptions?: readonly Assumption[] | undefined
  /** Includes cluster bugs, and the allowed anomaly that a token was made to show. */
  readonly failures: readonly ReplayedFailure[]
  /** True if the failures are cluster bugs that do not count. */
  readonly excusesClusterBug: boolean
  /** True if the run has the allowed anomaly that its token was made to show. */
  readonly isWitnessed?: boolean | undefined
  readonly warnings: readonly string[]
  /** Set if the plan is not deterministic: the digests that differ, or the lines of the user's code to look at. */
  readonly divergence?: string | undefined
  /** Names the version that wrote the token or plan, if its anomaly is gone. */
  readonly versionNote?: string | undefined
  /** The report of a plan needs further runs, so callers write it after they have shown the verdict. */
  readonly pendingReport?: { readonly path: string; write(): Promise<void> }
}

export const writesReport = ({ detail }: ReplaySettings): boolean => detail !== 'verdict' && detail !== 'story'

/** @param expect `valid` or an anomaly */
export const shows = ({ verdict, result }: Replayed, expect: string): boolean =>
  expect === 'valid'
    ? verdict === 'valid'
    : [...(result?.findings ?? []), ...(result?.expected ?? []).map(({ finding }) => finding)].some(
        ({ anomaly }) => anomaly === expect,
      )

/** What a pass has assumed in any of its runs, as at most one text. */
export const assumedBy = ({ verdict, result, pin, assumptions }: Replayed): string[] =>
  verdict === 'valid'
    ? assumedTexts(mergeAssumptions(assumptions, assumptionsIn(result?.results ?? []), pin?.assumptions))
    : []
