/** Keeps the failures of a workload for its next campaign, in one file for each combination of settings. */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import * as z from 'zod/mini'
import { fits, text } from '../../base/schema.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { shapeOf } from '../../base/text/text-shape.ts'
import { supports } from '../../config/service-runtimes.ts'
import { generatePlan } from '../../plan/generate-plan.ts'
import type { ReportedFailure } from '../../replay/run-store/report-failure.ts'
import { orNone } from '../../stored/run-folders/run-folder.ts'
import { prepareOut } from '../../replay/run-store/write-artifacts.ts'
import { writeWhole } from '../../base/files/write-file.ts'
import { seedOriginSchema } from '../../stored/seeds/seed-origin.ts'
import type { CampaignRequest } from '../campaign-request.ts'
import { withMigratedOrigin } from '../../stored/migrations/seed-origin.ts'
import { asService, asUserWorkload } from '../../../workloads/kinds.ts'

const FORMAT = 1
const MAX_FAILURES = 20

const storedFailureSchema = z.object({
  /** Equal failures of different campaigns have the same id. */
  id: text,
  seed: text,
  anomaly: text,
  cause: z.optional(text),
  token: z.optional(text),
  origin: z.optional(seedOriginSchema),
})
export type StoredFailure = z.infer<typeof storedFailureSchema>

function hashOf(value: unknown): string {
  const json = JSON.stringify(value, (_, one: unknown) => (typeof one === 'bigint' ? String(one) : one))
  return createHash('sha256').update(json).digest('hex').slice(0, 16)
}

/** @param cause the cause by which the campaign has grouped the failure, before shrinking */
export function toStored(failure: ReportedFailure, cause: string | undefined): StoredFailure {
  const { seed, anomaly, title, token, origin } = failure
  cause ??= failure.causes?.[0]?.code
  return { id: hashOf([anomaly, cause, shapeOf(title)]), seed, anomaly, cause, token: token ?? undefined, origin }
}

/**
 * A token brings its own cluster, faults, conditions and input, so it would still fail after the user has ruled them
 * out. The name of the file therefore depends on all of them, but not on the code under test. A version that
 * generates other plans cannot tell its own changes from the user's, and so begins a new file.
 */
export function storeFile(folder: string, request: CampaignRequest, workload: Workload): string {
  const { configFile, checkers, commands, switches } = request
  const { name } = workload
  const generate = { ...request.generate, workload: name }
  const trials = supports(workload, 'random-trials')
    ? generatePlan('sample', generate, workload)
    : [commands.faults, commands.scenario, commands.words, switches.isolate === true]
  const config = configFile && relative(folder, configFile)
  const settings = [
    FORMAT,
    config,
    generate,
    checkers,
    asUserWorkload(workload)?.given,
    asService(workload)?.facts,
    trials,
  ]
  return join(folder, '.seeds', `failures-${hashOf(settings)}.json`)
}

/** Leaves out whatever is damaged. */
export const readFailures = (file: string): StoredFailure[] =>
  orNone(() =>
    (JSON.parse(readFileSync(file, 'utf8')) as StoredFailure[])
      .map(withMigratedOrigin)
      .filter(one => fits(storedFailureSchema, one)),
  )

/** Keeps the first of equal failures. */
export function writeFailures(file: string, failures: readonly StoredFailure[]): void {
  if (failures.length === 0) return rmSync(file, { force: true })
  const distinct = failures.filter((one, at) => failures.findIndex(({ id }) => id === one.id) === at)
  prepareOut(dirname(file))
  try {
    writeWhole(file, `${JSON.stringify(distinct.slice(0, MAX_FAILURES))}\n`)
  } finally {
    if (readdirSync(dirname(file)).length === 0) rmdirSync(dirname(file))
  }
}
