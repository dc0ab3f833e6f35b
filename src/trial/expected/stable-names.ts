/** Names and messages as an entry of `expectedFailures` has them: without ids, numbers and secrets. */
import { createHash } from 'node:crypto'
import { RECORD_IDS } from '../../base/names/record-ids.ts'
import { withStars } from '../../base/text/text-shape.ts'
import { withoutGenerated } from '../../config/injection-point.ts'
import { withoutCredentials } from '../../service/definition/sinks.ts'

/**
 * The name of an endpoint or a file may contain the id of its input, or the token of a webhook. A long word is hidden as
 * a token is, so a checksum keeps `/shipping-confirmations` apart from `/payment-confirmations`. It is too short to
 * reveal a token.
 */
export function stableName(sink: string): string {
  const name = withoutGenerated(sink).replace(RECORD_IDS, '*')
  const shown = withoutCredentials(name)
  return shown === name ? name : `${shown} #${createHash('sha256').update(name).digest('hex').slice(0, 4)}`
}

/** An error may quote the address of a webhook. */
export const stableMessage = (text: string): string =>
  withStars(text.replace(/\bhttps?:\/\/\S+/g, url => withoutCredentials(`GET ${url}`).slice('GET '.length)))
