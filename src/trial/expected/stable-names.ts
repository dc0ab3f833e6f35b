/**
 * Names and messages as an entry of `expectedFailures` has them. They have `*` for ids, secrets and masks, so that an
 * entry can be committed, and outlasts the rotation of a token.
 */
import { RECORD_IDS } from '../../base/names/record-ids.ts'
import { masked, maskedSentences, secretsByLabel } from '../../base/secrets/secrets.ts'
import { withoutTokens } from '../../base/secrets/url-tokens.ts'
import { LABELLED_MASKS } from '../../service/hosting/secrets/masks.ts'
import { withStars } from '../../base/text/text-shape.ts'

/** A segment with a date or a time. */
const LONG_NUMBER = /(?<=\/)[^\s/]*\d{8}[^\s/]*/g
const LOGIN = /(?<=:\/\/)[^\s/]*@/g

/** The name of an endpoint, a call or a file may contain the id of its input, or the token of a webhook. */
export const stableName = (name: string): string =>
  withoutTokens(masked(name).replace(LOGIN, '').replace(LABELLED_MASKS, '*'))
    .replace(LONG_NUMBER, '*')
    .replace(RECORD_IDS, '*')

/** An error may quote the address of a webhook. Its other brackets stay, since they may tell two errors apart. */
export function stableMessage(text: string): string {
  const names = new Set([...secretsByLabel().values()].map(({ name }) => name)).add('masked')
  return withStars(
    maskedSentences(text)
      .replace(/\bhttps?:\/\/\S+/g, url => stableName(url.replace(/\?.*/, '')))
      .replace(LABELLED_MASKS, (mask, label: string, name: string) =>
        names.has(label) || names.has(name) ? '*' : mask,
      ),
  )
}
