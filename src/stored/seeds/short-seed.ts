/**
 * Writes the place of a run in its campaign as one word: the base seed, `_s3`, and a number in letters. The number has
 * the index of the trial, and hashes of all that the campaign has derived from that index. A replay derives it again,
 * and the hashes show whether it has come to the same run. The options of the campaign are printed beside the word.
 */
// oxlint-disable-next-line no-restricted-imports -- simulated code does not import this file
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import * as z from 'zod/mini'
import { SHORT_FORMAT } from '../../base/names/token-form.ts'
import { mixString } from '../../base/random.ts'
import { count, fits, text } from '../../base/schema.ts'
import { decodeNumber, encodeNumber } from '../../base/names/letters.ts'
import { type CampaignPlace, type SeedSettings, placeSchema, type SeedOrigin } from './seed-origin.ts'

export interface ShortSeed extends Pick<
  SeedOrigin,
  'buildBits' | 'planBits' | 'anomaly' | 'isFollowed' | 'lacksFaults'
> {
  readonly place: Omit<CampaignPlace, 'settings'>
  readonly workloadBits: number
  /** The hash of the campaign's settings, and 0 if it had none. */
  readonly settingsBits: number
  /** The base seed is the name of the workload, as in a test by default, and `place` has only its beginning. */
  readonly isSeededByName: boolean
}

/** The fields of the number from its lowest bits on, with their widths. The index, or else the rest, lies above them. */
const WIDTHS = {
  hasRest: 1,
  isSeededByName: 1,
  otherWorkloads: 3,
  workloadBits: 9,
  hasSettings: 1,
  runBits: 20,
  planBits: 16,
  buildBits: 16,
}
/** Only a seed with settings has their hash, below its index or rest. */
const SETTINGS_WIDTH = 12
type Fields = Record<keyof typeof WIDTHS, number>
const NAMES = Object.keys(WIDTHS) as (keyof Fields)[]

const MAX_BYTES = 1_000_000
/** The compression refers to these common words. They are part of the format, so a change needs a new format. */
const DICTIONARY = Buffer.from(
  '"lacksFaults":true,"isFollowed":true,"baseSeed":"","workloads":"anomaly":"never-handled"{"index":',
)

const restSchema = z.object({
  index: count,
  anomaly: z.optional(text),
  isFollowed: z.optional(z.literal(true)),
  lacksFaults: z.optional(z.literal(true)),
})

const bitsOf = (value: unknown, width: number): number => mixString(3, JSON.stringify(value)) & (2 ** width - 1)

export const workloadBitsOf = (name: string): number => bitsOf(name, WIDTHS.workloadBits)

export const settingsBitsOf = (settings: SeedSettings = {}): number =>
  Object.keys(settings).length === 0 ? 0 : bitsOf(settings, SETTINGS_WIDTH) || 1

/** A hash of all that decides the plan. It tells the runs of one trial apart. */
export function runBitsOf({ seed, workload, options, checkers, descent }: SeedOrigin): number {
  const sorted = Object.entries(options).sort(([a], [b]) => (a < b ? -1 : 1))
  return bitsOf([seed, workload, sorted, checkers, descent], WIDTHS.runBits)
}

export function shortSeedOf(origin: SeedOrigin, place: CampaignPlace): string {
  const { anomaly, isFollowed, lacksFaults, buildBits = 0, planBits = 0 } = origin
  const { baseSeed, index, workloads, runBits, settings } = place
  const isSeededByName = baseSeed === origin.workload
  // A base seed may be any text.
  const prefix = (isSeededByName ? /^[\da-z]{1,6}/ : /^[\da-z]{1,40}/).exec(baseSeed)?.[0] ?? 'seed'
  const areFew = workloads <= 2 ** WIDTHS.otherWorkloads
  const rest = JSON.stringify({
    index,
    anomaly,
    isFollowed,
    lacksFaults,
    ...(baseSeed !== prefix && !isSeededByName && { baseSeed }),
    ...(!areFew && { workloads }),
  })
  const hasRest = rest !== JSON.stringify({ index })
  const settingsBits = settingsBitsOf(settings)
  const fields: Fields = {
    hasRest: Number(hasRest),
    isSeededByName: Number(isSeededByName),
    otherWorkloads: areFew ? workloads - 1 : 0,
    workloadBits: workloadBitsOf(origin.workload),
    hasSettings: Number(settingsBits !== 0),
    runBits,
    planBits,
    buildBits,
  }
  // A first byte 1 keeps the leading zeros of the bytes.
  const top = hasRest ? `0x01${deflateRawSync(rest, { dictionary: DICTIONARY, level: 9 }).toString('hex')}` : index
  const number = NAMES.reduceRight(
    (high, name) => (high << BigInt(WIDTHS[name])) | BigInt.asUintN(WIDTHS[name], BigInt(fields[name])),
    settingsBits === 0 ? BigInt(top) : (BigInt(top) << BigInt(SETTINGS_WIDTH)) | BigInt(settingsBits),
  )
  const head = `${prefix}_s${SHORT_FORMAT}`
  return head + encodeNumber(number, head)
}

/** @returns undefined if the text is damaged, or is no seed of this format */
export function shortSeedIn(word: string): ShortSeed | undefined {
  const [, head, prefix, format, letters] = /^(([\da-z]+)_s(\d))(\w+)$/.exec(word) ?? []
  let top = Number(format) === SHORT_FORMAT ? decodeNumber(letters!, head!) : undefined
  if (top === undefined) return undefined
  const fields = {} as Fields
  for (const name of NAMES) {
    fields[name] = Number(BigInt.asUintN(WIDTHS[name], top))
    top >>= BigInt(WIDTHS[name])
  }
  const { hasRest, hasSettings, isSeededByName, otherWorkloads, runBits, ...bits } = fields
  const settingsWidth = hasSettings * SETTINGS_WIDTH
  const settingsBits = Number(BigInt.asUintN(settingsWidth, top))
  top >>= BigInt(settingsWidth)
  const rest = hasRest ? restIn(top) : { index: Number(top) }
  if (!fits(restSchema, rest)) return undefined
  const { anomaly, isFollowed, lacksFaults, ...ofPlace } = rest
  const place = { baseSeed: prefix!, workloads: otherWorkloads + 1, ...ofPlace, runBits }
  if (!fits(placeSchema, place)) return undefined
  return {
    ...bits,
    settingsBits,
    isSeededByName: isSeededByName === 1,
    place,
    ...(anomaly !== undefined && { anomaly }),
    ...(isFollowed && { isFollowed }),
    ...(lacksFaults && { lacksFaults }),
  }
}

function restIn(number: bigint): unknown {
  try {
    const packed = Buffer.from(number.toString(16).slice(1), 'hex')
    return JSON.parse(inflateRawSync(packed, { dictionary: DICTIONARY, maxOutputLength: MAX_BYTES }).toString())
  } catch {
    return undefined
  }
}
