/**
 * Writes the origin of a trial as one word, the portable seed, from which any machine can generate that trial. A run
 * that has a place in a campaign has a short seed, which needs the options of that campaign beside it. Any other word has
 * the trial's seed, then `_s` and its format, and then the workload and its options in the letters of a token.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { fits } from '../../base/schema.ts'
import { checkedPrefixOf } from '../../base/names/token-form.ts'
import { TrialError } from '../../base/trial-error.ts'
import { decodeLetters, encodeLetters, hasValidChecksum } from '../../base/names/letters.ts'
import { shortened } from '../tokens/token.ts'
import { seedOriginSchema, ORIGIN_FORMAT, type SeedOrigin } from './seed-origin.ts'
import { runBitsOf, shortSeedOf } from './short-seed.ts'
import { migratedOrigin } from '../migrations/seed-origin.ts'

/** Both formats are encoded alike. */
const FIRST_FORMAT = 1
const HEAD_BYTES = 4
const MAX_BYTES = 1_000_000
/** The compression refers to these common words. They are part of the format, so a change needs a new format. */
const DICTIONARY = Buffer.from(
  '"descent":{"seed":"","variations":[{"kind":"","dice":}]},"isFollowed":true,"checkers":["defects":["KAFKA-"mends":' +
    '["metadata":"zookeeper","brokers":"operations":"chaosMs":"faultRate":"high","profile":"safe","exotic":true,' +
    '"families":["network","crash","pause","clock","disk"],"conditions":{"backlog":"latency":"response":{"status":' +
    '"until":"nth":"sample":"anomaly":"refuse"delay"deploy"cut"pause","point":"after POST /postgres COMMIT' +
    'postgres UPDATE postgres INSERT Fetch EndTxn Produce "inputSeed":"","variant":"mixed:shared:value.' +
    '",{"scenario":[{"fault":"kill","point":"before OffsetCommit"}]},{"isService":true}]",{},{}]',
)

/** A word that a replay takes without any options. */
export const portableSeedOf = ({ place, ...origin }: SeedOrigin): string =>
  shortestSeedOf(place === undefined || place.settings !== undefined ? origin : { ...origin, place })

/** Only for a place where the options of the campaign stand too, or a command that has them. */
export function shortestSeedOf({ place, ...origin }: SeedOrigin): string {
  // An origin that was changed after its run, as by `--fix`, is no longer the one at that place.
  return place?.runBits === runBitsOf(origin) ? shortSeedOf(origin, place) : longSeedOf(origin)
}

function longSeedOf({ seed, workload, options, buildBits = 0, planBits = 0, format, ...others }: SeedOrigin): string {
  // The seed of a plan in a corpus may be any text.
  const prefix = /^[\da-z]{1,16}/.exec(seed)?.[0] ?? 'seed'
  const fields = [workload, options, { ...others, ...(seed !== prefix && { seed }) }]
  const packed = deflateRawSync(JSON.stringify(fields), { dictionary: DICTIONARY, level: 9 })
  const head = Buffer.alloc(HEAD_BYTES)
  head.writeUInt16BE(buildBits & 0xffff)
  head.writeUInt16BE(planBits & 0xffff, 2)
  const number = format ?? FIRST_FORMAT
  return `${prefix}_s${number}${encodeLetters(Buffer.concat([head, packed]), checkedPrefixOf(prefix, number))}`
}

/** A record may lack an origin, as those of real processes do. */
interface Seeded {
  readonly seed: string
  readonly origin?: SeedOrigin | undefined
}

/** For a seed that is printed by itself. */
export const completeSeedOf = ({ seed, origin }: Seeded): string =>
  origin === undefined ? seed : portableSeedOf(origin)

/** For a seed that is printed with a command, or that refers to an earlier line with its options. */
export const seedOf = ({ seed, origin }: Seeded): string => (origin === undefined ? seed : shortestSeedOf(origin))

/** @returns undefined if the text is damaged, or is no portable seed of a known format */
export function originIn(text: string): SeedOrigin | undefined {
  const [, seed = '', format, letters = ''] = /^([\da-z]+)_s(\d)(\w+)$/.exec(text) ?? []
  const isFirst = Number(format) === FIRST_FORMAT
  if (!isFirst && Number(format) !== ORIGIN_FORMAT) return undefined
  if (!hasValidChecksum(letters, checkedPrefixOf(seed, Number(format)))) return undefined
  try {
    const bytes = Buffer.from(decodeLetters(letters))
    const json = inflateRawSync(bytes.subarray(HEAD_BYTES), { dictionary: DICTIONARY, maxOutputLength: MAX_BYTES })
    const [workload, options, others] = JSON.parse(json.toString()) as [string, SeedOrigin['options'], object]
    const origin = migratedOrigin<SeedOrigin>({
      seed,
      workload,
      options,
      ...others,
      buildBits: bytes.readUInt16BE(),
      planBits: bytes.readUInt16BE(2),
      ...(!isFirst && { format: ORIGIN_FORMAT }),
    })
    return fits(seedOriginSchema, origin) ? origin : undefined
  } catch {
    return undefined
  }
}

/** @throws TrialError('token') */
export function readPortableSeed(text: string): SeedOrigin {
  const origin = originIn(text)
  if (origin !== undefined) return origin
  throw new TrialError(
    'token',
    `seed '${shortened(text)}' is cut off or changed, or a later version has printed it`,
    'copy the whole word again, or give the token of the trial',
  )
}
