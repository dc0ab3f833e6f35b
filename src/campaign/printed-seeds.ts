/** Makes the seeds that a campaign prints replayable: gives each trial its whole command, and logs its seed. */
import { basename, dirname, relative } from 'node:path'
import { homeOf, seedCommand } from '../replay/reproduce-lines.ts'
import { SeedLog } from '../replay/run-store/seed-log.ts'
import { originOf } from '../replay/plan-of-origin.ts'
import { shortestSeedOf } from '../stored/seeds/portable-seed.ts'
import type { TrialListener } from './campaign-record.ts'
import type { CampaignRequest } from './campaign-request.ts'
import type { TrialRecord } from './trial-record.ts'
import { supports } from '../config/service-runtimes.ts'
import type { Switches } from '../config/switches.ts'
import { hasSweep } from './subjects/simulation/sweep-trials.ts'

export function withOrigin(trial: TrialRecord, request: CampaignRequest): TrialRecord {
  const workload = request.workloads.find(({ name }) => name === trial.workload)
  if (workload === undefined || !supports(workload, 'deterministic') || request.kafka !== undefined) return trial
  const found = trial.failure ?? trial.clusterBug
  // The record of a trial without a result does not say which experiment it was.
  const isDerivable = found === undefined && (trial.digest !== '' || !hasSweep(request, workload))
  const origin = found?.origin ?? trial.origin ?? (isDerivable ? originOf(trial, request, workload) : undefined)
  if (origin === undefined) return trial
  const command = seedCommand(origin, homeOf(workload, request.configFile, request.test), trial.isUntested)
  return { ...trial, origin, ...(command !== undefined && { command }) }
}

interface SeedLogOptions {
  readonly out: string
  readonly configFile: string | undefined
  readonly switches?: Switches
}

/** Logs only the seeds that `reporters` may print, so that a campaign without findings leaves no file. */
export function seedLogger(
  { out, configFile, switches }: SeedLogOptions,
  reporters: readonly TrialListener[],
  warn: (sentence: string) => void,
): TrialListener {
  const log = new SeedLog(out, warn)
  const logsAll = reporters.some(({ printsEverySeed }) => printsEverySeed === true)
  return {
    onResult(trial, { build }) {
      const { seed, workload, origin, verdict, known, notes = [], nondeterminism } = trial
      const found = trial.failure ?? trial.clusterBug
      const hasPassed = verdict === 'valid' && found === undefined && nondeterminism === undefined
      if (hasPassed && known.length === 0 && notes.length === 0 && !logsAll) return
      const config = configFile && relative(out, configFile)
      // With its origin, a short seed needs no search, and outlasts a change of the code that gives another sweep.
      if (origin?.place !== undefined)
        log.add({ seed: shortestSeedOf(origin), workload, build, hasPassed, origin, config })
      // The plan of a probe has a seed of its own.
      for (const name of new Set([seed, origin?.seed ?? seed]))
        log.add({
          seed: name,
          workload,
          build,
          hasPassed,
          origin,
          isolate: switches?.isolate || undefined,
          token: found?.token ?? undefined,
          run: found?.report ? basename(dirname(found.report)) : undefined,
          config,
          command: trial.command ?? found?.command,
        })
    },
  }
}
