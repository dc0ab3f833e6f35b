/**
 * Encodes and decodes replay tokens of format t6. A token holds a whole plan and the digests of its run, so its meaning
 * does not depend on the generator or the defaults of a later version. It has only letters and digits, so that a double
 * click selects it. Format t5 lacks the platform, and has no references to secrets. Format t7 is t6 with references
 * that describe their rows. Earlier versions would not compare those, so only such tokens have that number.
 */
import { mix } from '../../base/random.ts'
import { TrialError } from '../../base/trial-error.ts'
import { MAX_UNPACKED_BYTES, packPlan, unpackPlan } from './pack-plan.ts'
import type { Plan } from '../../plan/plan.ts'
import {
  CHECK_LETTERS,
  decodeLetters,
  encodeLetters,
  hasValidChecksum,
  letterCountOf,
} from '../../base/names/letters.ts'

const PREFIX = 't6'
const PREFIX_WITH_ROWS = 't7'
/** The header has four bytes for the digests, and two each for the build, the anomaly and the platform. */
const HEAD_BYTES = 10
const HEAD_BYTES_BY_PREFIX: Readonly<Record<string, number>> = {
  t5: 8,
  [PREFIX]: HEAD_BYTES,
  [PREFIX_WITH_ROWS]: HEAD_BYTES,
}
/** Limits the time for reading a token. Only a plan with about 750 kB of incompressible input is longer. */
const MAX_LETTERS = 1_000_000

export interface TokenContent {
  readonly plan: Plan
  /** The low 20, 12 and 16 bits of the digests of the events, the history, and the build that made the token. */
  readonly eventBits: number
  readonly historyBits: number
  readonly buildBits: number
  /** A 12-bit hash of the reported anomaly, plus `VIOLATION_BIT` if it was a violation. 0 matches any violation. */
  readonly witnessBits: number
  /** As `PLATFORM_BITS`. */
  readonly platformBits?: number
}

export const VIOLATION_BIT = 0x1000

/** Hashes an anomaly to 12 bits, as token format t3 does. The result is never 0, which means no anomaly. */
export function witnessBitsOf(anomaly: string): number {
  let hash = 3
  for (let i = 0; i < anomaly.length; i++) hash = mix(hash, anomaly.charCodeAt(i))
  return hash & 0xfff || 1
}

export const encodeToken = (content: TokenContent): string => PREFIX + encodeLetters(packContent(content))

/** @returns undefined if the plan is larger than `unpackToken` accepts */
export function encodeTokenWithinLimits(content: TokenContent, hasRows = false): string | undefined {
  // Placeholders can make the packed text longer than the JSON.
  if (Buffer.byteLength(JSON.stringify(content.plan)) > MAX_UNPACKED_BYTES / 2) return undefined
  const bytes = packContent(content)
  return letterCountOf(bytes) > MAX_LETTERS ? undefined : (hasRows ? PREFIX_WITH_ROWS : PREFIX) + encodeLetters(bytes)
}

function packContent(content: TokenContent): Uint8Array {
  const { plan, eventBits, historyBits, buildBits, witnessBits, platformBits = 0 } = content
  if (eventBits >= 2 ** 20 || historyBits >= 2 ** 12 || buildBits >= 2 ** 16 || witnessBits >= 2 ** 16) {
    throw new TrialError('internal', 'a digest does not fit into the token')
  }
  const head = new DataView(new ArrayBuffer(HEAD_BYTES))
  head.setUint32(0, eventBits * 2 ** 12 + historyBits)
  head.setUint16(4, buildBits)
  head.setUint16(6, witnessBits)
  head.setUint16(8, platformBits)
  return Buffer.concat([new Uint8Array(head.buffer), packPlan(plan)])
}

/**
 * The plan is as the token stores it. `decodeToken` also migrates it.
 * @throws TrialError('token') with the problem
 */
export function unpackToken(text: string): TokenContent {
  // The payload may begin with digits, so a token of format t5 may give `t512`.
  const format = /^t\d+/.exec(text)?.[0]
  const headBytes = HEAD_BYTES_BY_PREFIX[format?.slice(0, PREFIX.length) ?? PREFIX]
  if (headBytes === undefined) {
    throw new TrialError(
      'token',
      `token format ${format} is not understood by this version, which reads t5 to t7, and t3`,
      'use the version of kafka-trial that printed it',
    )
  }
  const letters = text.slice(PREFIX.length)
  if (!hasValidChecksum(letters)) {
    throw new TrialError(
      'token',
      `the checksum of token '${shortened(text)}' does not match`,
      'some letters are missing or changed; copy the whole word again',
    )
  }
  try {
    if (letters.length <= MAX_LETTERS + CHECK_LETTERS) return contentOf(decodeLetters(letters), headBytes)
  } catch {
    // The checksum is right, so the letters were not lost in copying.
  }
  throw new TrialError('token', `token '${shortened(text)}' holds no plan`, 'give a token that kafka-trial has printed')
}

function contentOf(bytes: Uint8Array, headBytes: number): TokenContent {
  const head = new DataView(bytes.buffer, 0, headBytes)
  const digests = head.getUint32(0)
  return {
    plan: unpackPlan(bytes.subarray(headBytes)),
    eventBits: Math.floor(digests / 2 ** 12),
    historyBits: digests % 2 ** 12,
    buildBits: head.getUint16(4),
    witnessBits: head.getUint16(6),
    ...(headBytes === HEAD_BYTES && head.getUint16(8) !== 0 && { platformBits: head.getUint16(8) }),
  }
}

/** Shortens a token for an error message. */
export const shortened = (token: string): string => (token.length <= 40 ? token : `${token.slice(0, 24)}...`)
