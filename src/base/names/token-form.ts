/** Distinguishes tokens from other names, even if a token is cut off or has a format that this version cannot read. */
import { decodeNumber, hasValidChecksum } from './letters.ts'

/** Tokens of the first formats, such as t3-...: letters, digits and dashes, in either case. */
const DASHED = /^t\d+-[\da-z]/i
/** Tokens from t5 on, one long word of letters and digits. */
const LONG_WORD = /^t\d[\da-zA-Z]{24}/

export const isDashedToken = (name: string): boolean => DASHED.test(name)
export const isToken = (name: string): boolean => isDashedToken(name) || LONG_WORD.test(name)

/** The short name of a token. For a simulated failure it also names the run folder, which may have a suffix. */
export const isShortId = (name: string): boolean => /^[trc]\d[\da-zA-Z]{10}(?:-[\w-]+)?$/.test(name)

/** It holds no plan, but the experiments that a service with a `command` is to run again. */
export const isExperimentToken = (name: string): boolean => /^r[1-7]-[\w-]+$/.test(name)

/** It holds the experiments that `trial client` is to run again. */
export const isLibraryToken = (name: string): boolean => /^c[12]-[\w-]+$/.test(name)

/** The format of a portable seed that names a run by its place in a campaign. */
export const SHORT_FORMAT = 3

/** A seed, followed by letters that say which trial it stands for. */
export const isPortableSeed = (name: string): boolean => /^[\da-z]{1,40}_s\d[\da-zA-Z]*$/.test(name)

/** The text that the checksum of a portable seed covers beside its letters. Format 1 left out its own number. */
export const checkedPrefixOf = (seed: string, format: number): string => (format === 1 ? seed : `${seed}_s${format}`)

/** Does not decode the seed, because every command loads this module, and the decoder needs the generator. */
function isIntactSeed(word: string): boolean {
  const [seed = '', format, letters = ''] = word.split(/_s(\d)/)
  const prefix = checkedPrefixOf(seed, Number(format))
  return Number(format) === SHORT_FORMAT
    ? decodeNumber(letters, prefix) !== undefined
    : hasValidChecksum(letters, prefix)
}

/** A portable seed or the token of a simulated run, whose checksum is right. */
export const isIntactName = (word: string): boolean =>
  isPortableSeed(word) ? isIntactSeed(word) : isToken(word) && hasValidChecksum(word.slice(2))
