/** `.trial.json` files: a whole plan with the digests (hashes) of its run, in a form that can be edited. */
import { basename, dirname, join } from 'node:path'
import * as z from 'zod/mini'
import { count, findMismatch, fits, text, wholeWithin } from '../../base/schema.ts'
import { LimitError } from '../../base/files/input-limits.ts'
import { readWithin } from '../../base/files/read-file.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { decodeFile, parseJsonFile } from '../../base/files/file-text.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { Plan } from '../../plan/plan.ts'
import { RECORDING_FORMAT } from '../../plan/served-session.ts'
import { planProblem } from './plan-problems.ts'
import { migratedPlan } from '../migrations/plan-1.ts'
import { StoredRecording } from '../recordings/stored-session.ts'
import type { Digests } from '../../plan/digests.ts'

export type NamedFinding = Pick<Finding, 'anomaly' | 'guarantee' | 'key' | 'status' | 'isUsers'>

/** The format of a file whose input refers to secrets. Earlier versions would send the references as values. */
export const FORMAT_WITH_REFERENCES = 3
/** The format of a file whose references describe their rows. Earlier versions would not compare those. */
export const FORMAT_WITH_ROWS = 4

export interface PlanFile {
  readonly format: number
  readonly build: string
  /** As `THIS_PLATFORM`. */
  readonly platform?: string
  readonly plan: Plan
  /** Absent: the plan runs without a comparison. */
  readonly digests?: Digests
  /** The violation that was reported. A run may have several. */
  readonly anomaly?: string
  /** In a file written from a pin that has passed: its violation, by the hash with which tokens name it. */
  readonly anomalyBits?: number
  /** Ids of the faults that did not fire in the recorded run. A pin requires all others. */
  readonly unfired?: readonly number[]
  /** Only for the recording of a `command` service: the token that repeats its faults with the current code. */
  readonly experiment?: string
  /** Digest after every 1 024 events, to find where a run begins to differ. */
  readonly checkpoints?: readonly string[]
  /**
   * The plan has run on real brokers of this version, and has shown this. Such a run has no digests to compare.
   * `address`: it has run on a user's running cluster, and the simulation cannot run it.
   */
  readonly realKafka?: { readonly version: string; readonly finding?: NamedFinding; readonly address?: string }
  /** For regression plans: their purpose, and the expected result. */
  readonly note?: string
  readonly expect?: {
    readonly verdict: string
    readonly anomalies?: readonly string[]
    readonly known?: readonly string[]
  }
}

const texts = z.optional(z.array(z.string()))

/** The fields beside the plan and its format. A file that was written by hand needs none of them. */
const planFileSchema = z.partial(
  z.object({
    build: z.string(),
    platform: z.string(),
    digests: z.object({ events: z.string(), history: z.string(), librdkafka: z.optional(z.string()) }),
    anomaly: text,
    anomalyBits: count,
    unfired: z.array(count),
    experiment: text,
    checkpoints: z.array(z.string()),
    realKafka: z.object({ version: text, finding: z.optional(z.object({ anomaly: text, status: text })) }),
    note: z.string(),
    expect: z.object({ verdict: text, anomalies: texts, known: texts }),
  }),
)

/** @throws TrialError('input') for anything that is not a plan file of this version */
export function readPlanFile(path: string): PlanFile {
  let bytes: Uint8Array
  try {
    bytes = readWithin('data-size', path)
  } catch (error) {
    if (error instanceof LimitError) throw error
    throw new TrialError('input', `cannot read '${path}'`, 'give a token or the path of a .trial.json file')
  }
  return parsePlanFile(bytes, path)
}

/** `content`: text, or the bytes of a file. @throws TrialError('input') for anything that is not a plan file */
export function parsePlanFile(content: string | Uint8Array, name: string): PlanFile {
  const text = typeof content === 'string' ? content : decodeFile(content, name)
  const parsed = parseJsonFile(text, name, 'the file may be cut off; write it again with `trial shrink` or `trial run`')
  const file = withStoredSession(parsed, name) as Partial<PlanFile> | null
  if (typeof file?.plan !== 'object' || file.plan === null) {
    throw new TrialError(
      'input',
      `'${name}' contains no plan`,
      'a .trial.json file has the fields format, build, plan and digests',
    )
  }
  // The formats come first, because the content of a newer format would be reported as damaged.
  if (!fits(wholeWithin(1, FORMAT_WITH_ROWS), file.format)) {
    throw new TrialError(
      'input',
      `'${name}' has plan format ${String(file.format)}, this version reads formats up to ${FORMAT_WITH_ROWS}`,
      'use the version of kafka-trial that wrote it',
    )
  }
  const recording = file.plan.served?.format
  if (typeof recording === 'number' && recording > RECORDING_FORMAT)
    throw new TrialError(
      'input',
      `'${name}' has a recording of format ${recording}, and this version reads formats up to ${RECORDING_FORMAT}`,
      'upgrade kafka-trial, or use the version that wrote it',
    )
  const plan = migratedPlan(file.plan, file.build)
  const problem = planProblem(plan)
  if (problem !== undefined) {
    throw new TrialError('input', `the plan in '${name}' cannot run: ${problem}`, 'correct this value in the file')
  }
  const wrong = findMismatch(planFileSchema, file)
  if (wrong !== undefined)
    throw new TrialError('input', `'${name}' has a damaged field ${wrong.path}`, `it must be ${wrong.expected}`)
  return { ...file, plan } as PlanFile
}

/** A plan names the file with its session, which lies beside it. */
function withStoredSession(file: unknown, path: string): unknown {
  const { plan } = (file ?? {}) as { readonly plan?: { readonly served?: { readonly inputs?: unknown } } }
  const inputs = plan?.served?.inputs
  if (typeof inputs !== 'string' || inputs === '') return file
  const session = new StoredRecording(join(dirname(path), basename(inputs)))
  return { ...(file as object), plan: { ...plan, served: { ...plan!.served, inputs: session } } }
}
