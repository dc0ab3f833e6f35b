/**
 * The parts of `report.json` that its readers rely on. reports/report-model.ts documents all fields, and a test keeps
 * both in step.
 */
import * as z from 'zod/mini'
import { REPORT_SCHEMA } from '../../reports/report-model.ts'
import { nullOr } from '../base/schema.ts'
import { byName } from '../definition/common-fields.ts'

const string = z.string()
const texts = z.array(string)
const optionalText = z.optional(string)
const optionalTexts = z.optional(texts)
const numbers = z.array(z.number())
const listOf = <S extends z.core.$ZodLooseShape>(shape: S) => z.array(z.object(shape))

const IN_CODE = { text: string, source: optionalText, callers: optionalTexts }

const verdictSchema = z.object({
  badge: z.enum(['SAFETY', 'LIVENESS', 'UNKNOWN', 'VALID']),
  anomaly: string,
  clusterNote: optionalText,
  whatBroke: string,
  promise: nullOr(z.object({ text: string, link: string })),
  whatHappened: listOf({ ...IN_CODE, time: z.optional(z.number()), why: z.optional(z.object({ follows: numbers })) }),
  whyImpossible: string,
  program: z.optional(z.object({ name: string, text: string })),
  causes: z.optional(listOf({ ...IN_CODE, code: string, fix: optionalText, steps: z.optional(numbers) })),
  settings: z.optional(z.object({ text: string, needed: listOf({ name: string, value: string, standard: string }) })),
  accept: optionalText,
  whichFaults: string,
  when: z.optional(z.object({ conditions: z.object({}), text: string, off: string })),
  risk: z.optional(z.object({ text: string, require: string })),
  wrongClocks: z.optional(z.object({ text: string, clocks: listOf({ host: string }) })),
  howFound: optionalText,
  counterexample: z.optional(z.object({ input: texts, diff: texts, writers: optionalTexts })),
  notes: optionalTexts,
  warnings: optionalTexts,
  howSure: texts,
  seenButAllowed: listOf({ anomaly: string, status: string, note: string }),
  evidence: z.custom(value => value !== undefined, 'given'),
})

const reproduceSchema = z.object({
  token: nullOr(string),
  portableSeed: optionalText,
  seedWithOptions: optionalText,
  command: string,
  build: string,
  eventDigest: string,
  historyDigest: string,
  vitest: string,
  expect: optionalText,
  config: optionalText,
  point: z.optional(z.object({ workload: string, at: string, conditions: optionalText, variant: optionalText })),
  test: z.optional(z.object({ runner: string, file: string, nodeFlags: optionalTexts, args: optionalTexts })),
})

const storySchema = z.object({
  sizes: listOf({ what: string, before: string, after: string }),
  executions: z.number(),
  remaining: listOf({ text: string, kind: string, without: string }),
  removed: optionalTexts,
})

const EVENT = { host: string, text: string }

const diagramSchema = z.object({
  hosts: listOf({ name: string, group: string }),
  messages: listOf({ from: string, to: string, label: string, fate: string }),
  marks: listOf({ ...EVENT, kind: string }),
  spans: listOf({ ...EVENT, kind: string }),
  omitted: string,
})

const partitionSchema = z.object({
  key: string,
  replicas: listOf({ host: string, cells: listOf({ crc: z.number(), producer: string }) }),
  leaders: listOf({ leader: string, reason: string }),
  isr: listOf({ members: texts }),
  divergent: texts,
})

const whatIfSchema = z
  .object({
    variants: listOf({ without: string, kind: string, ends: string, events: listOf(EVENT) }),
    nearest: nullOr(z.number()),
    untried: texts,
  })
  .check(
    z.refine(({ variants, nearest }) => nearest === null || nearest in variants, 'runs that include the nearest one'),
  )

const labels = byName(z.object({ label: string }), 'labels by host')

const runColumns = z.object({
  columns: texts,
  rows: listOf({ column: z.number(), fields: z.object({ statement: string, result: string }), source: nullOr(string) }),
})

const pictureSchema = z.object({
  bars: listOf({ host: string, process: string, f: string, value: string, result: string }),
  cycle: z.optional(
    z.object({ transactions: listOf({ name: string, text: string }), edges: listOf({ from: string, to: string }) }),
  ),
})

/** The fields that migrations/report.ts fills in are optional. */
export const reportSchema = z.object({
  schema: z.literal(REPORT_SCHEMA, `${REPORT_SCHEMA}, or else it needs another version of kafka-trial`),
  workload: string,
  seed: string,
  verdict: verdictSchema,
  reproduce: reproduceSchema,
  story: storySchema,
  keyEvents: z.optional(listOf(EVENT)),
  whatIf: z.optional(whatIfSchema),
  hostLabels: z.optional(
    z.object({ hosts: labels, ambiguous: z.optional(labels), verbatim: z.array(z.tuple([string, string, string])) }),
  ),
  code: z.optional(byName(byName(string, 'lines by their numbers'), 'lines by file')),
  historyChecker: z.optional(z.object({ name: string })),
  firedFaults: optionalTexts,
  realKafka: z.optional(z.object({ version: string, startedAt: string, logs: listOf({ host: string, lines: texts }) })),
  picture: z.optional(pictureSchema),
  sideBySide: z.optional(z.object({ failing: runColumns, reference: runColumns })),
  diagram: diagramSchema,
  partitions: z.array(partitionSchema),
  operations: listOf({ node: string, process: string, type: string, f: string, value: string }),
  environment: z.array(z.tuple([string, string])),
  marks: z.array(z.tuple([string, z.number()])),
  guarantees: texts,
  checkers: texts,
})
