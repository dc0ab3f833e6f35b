/**
 * `trial selftest`: checks that the harness still finds defects. The checkers must find historical defects from what
 * clients observe, without white-box invariants, and the build without defects must pass trials from the same base
 * seed. In ZooKeeper mode the monitors count too: its defects leave states that clients notice only at a later fault.
 */
import type { Command } from 'commander'
import { historicalDefects } from '../../catalogue/defects.ts'
import { belongsTo } from '../../config/metadata-modes.ts'
import { detect } from '../../campaign/subjects/simulation/detect.ts'
import { defaultJobs } from '../../campaign/subjects/simulation/executors/thread-budget.ts'
import { runCampaign } from '../../campaign/subjects/simulation/simulated-subject.ts'
import { WorkerPool } from '../../campaign/subjects/simulation/executors/worker-pool.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../plan/generate-options.ts'
import { WORKLOADS } from '../../../workloads/index.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { isFailing, type OutcomeCase } from '../../base/outcome.ts'
import { defectIds } from '../../replay/generate-settings.ts'
import { checkMetadata, metadataOf } from '../../plan/metadata-mode.ts'
import { metadataOption, metadataSetting } from '../metadata-option.ts'
import type { CliOutput } from '../output.ts'
import { openReporters, type ReporterFlags, withReporters } from '../reporters/reporter-option.ts'
import { duration, wholeNumber } from '../suggest.ts'
import { count } from '../../base/text/words.ts'
import { checkFlags, NO_CONFIG } from '../given-flags.ts'

interface SelftestFlags extends CommonFlags, ReporterFlags {
  readonly defect?: string[]
  readonly metadata?: string
  readonly all?: boolean
  readonly time: string
  readonly seed: string
  readonly jobs?: string
  readonly clean: string
}

export function defineSelftest(command: Command): void {
  command
    .option('--defect <ID...>', 'which defects; default: those of depth 1 and 2')
    .option('--all', 'every defect')
    .addOption(metadataOption())
    .option('--time <TIME>', 'wall time for each defect', '120s')
    .option('--seed <SEED>', 'base seed', 'selftest')
    .option('--jobs <N>', 'worker threads; default: all processors')
    .option('--clean <N>', 'trials of the build without defects', '200')
    .action((flags: SelftestFlags) => runAction(flags, output => selftest(command, flags, output)))
  withReporters(command)
}

/** @throws TrialError('usage') */
function chooseDefects(flags: SelftestFlags) {
  const named = flags.defect && defectIds(flags.defect)
  const asked = metadataSetting(flags.metadata)
  const options = {
    ...DEFAULT_GENERATE_OPTIONS,
    defects: named ?? [],
    ...(asked === undefined ? {} : { metadata: asked }),
  }
  checkMetadata(options, [])
  const metadata = metadataOf(options)
  const defects =
    named ??
    defectIds(
      historicalDefects(metadata)
        .filter(({ depth }) => flags.all === true || depth <= 2)
        .map(({ id }) => id),
    )
  return { metadata, defects }
}

async function selftest(command: Command, flags: SelftestFlags, output: CliOutput): Promise<ExitCode> {
  const timeMs = duration('--time', flags.time)
  const hasDefaultJobs = flags.jobs === undefined
  const jobs = flags.jobs === undefined ? defaultJobs() : wholeNumber('--jobs', flags.jobs, 1, 1_024)
  const clean = wholeNumber('--clean', flags.clean, 1, 1_000_000)
  const { metadata, defects } = chooseDefects(flags)
  checkFlags(command, output, [
    NO_CONFIG,
    flags.defect !== undefined && { flags: ['--all'], why: 'is overridden by --defect' },
  ])
  const reporters = openReporters(flags, output)
  const cases: OutcomeCase[] = []
  const add = (one: OutcomeCase, ifFailing: string): void => {
    cases.push(one)
    output.line(`${isFailing(one) ? ifFailing : 'ok  '} ${one.name}: ${one.message}`)
  }
  const totals = await runCampaign({
    generate: { ...DEFAULT_GENERATE_OPTIONS, metadata },
    workloads: WORKLOADS.filter(workload => belongsTo(workload, metadata)).map(({ name }) => name),
    baseSeed: flags.seed,
    trials: clean,
    jobs,
    hasDefaultJobs,
    // 0: no shrinking, and no trial runs twice.
    shrinkBudget: 0,
    verifyEvery: 0,
    onResult: (_, sums) => output.progress(`no defect: ${sums.trials}/${count(clean, 'trial')}`),
  })
  const status = totals.invalid + totals.unknown + totals.crashes === 0 ? 'valid' : 'invalid'
  const counts = `${count(totals.trials, 'trial')}, ${totals.invalid} invalid, ${totals.unknown} unknown`
  const exitCode = totals.crashes > 0 ? ExitCode.Internal : undefined
  add({ name: 'no defect', status, message: counts, exitCode }, 'FAIL')
  const pool = new WorkerPool()
  for (const defect of defects) {
    const found = await detect(defect, {
      baseSeed: flags.seed,
      pool,
      metadata,
      checkers: metadata === 'kraft' ? ['black-box'] : ['all'],
      timeMs,
      trials: Number.POSITIVE_INFINITY,
      jobs,
      hasDefaultJobs,
      onTrial: trials => output.progress(`searching for ${defect}: ${count(trials, 'trial')}`),
    })
    const isFound = found.trials !== undefined
    const message = isFound ? `trial ${found.trials}, ${found.anomaly}` : `not seen in ${count(found.tried, 'trial')}`
    add({ name: defect, status: isFound ? 'valid' : 'invalid', message }, 'MISS')
  }
  await pool.close()
  const summary = `${cases.filter(isFailing).length} of ${count(cases.length, 'self-test')} failed`
  output.line(summary)
  return reporters.deliver({ summary, cases })
}
