/** Says which connections of a service were refused, and what would let them through. */
import { listed } from '../base/text/words.ts'
import { storeAt } from './definition/stores.ts'
import { OTHER_PROTOCOLS } from './hosting/routes.ts'
import type { RefusedAddress } from './record/service-record.ts'

export const refusedText = (
  refused: readonly { readonly host: string; readonly port?: number | undefined }[],
): string =>
  `its connection to ${listed([...new Set(refused.map(({ host, port }) => [host, port ?? []].flat().join(':')))])} ` +
  'was refused'

export interface Remedy {
  readonly field: string
  /** A sentence without its end, which `line` continues. */
  readonly text: string
  readonly line?: string
}

export function remedyFor({ program, host, port, listener }: RefusedAddress): Remedy {
  const store = storeAt(port)
  if (store !== undefined) return { field: store, text: `To serve ${host}:${port}, add`, line: `${store}: true` }
  const other = OTHER_PROTOCOLS.get(port)
  if (other !== undefined)
    return {
      field: 'standIns',
      text: `A trial has no ${other}. Switch that off, or replace its client with`,
      line: "standIns: { 'PACKAGE': './STUB.js' }",
    }
  if (host !== 'localhost' || listener === program)
    return { field: 'env', text: `Nothing listened at ${host}:${port} then. Check that address` }
  if (listener !== undefined)
    return { field: 'env', text: `Each program has its own machine, so ${program} must call ${listener}:${port}` }
  return {
    field: 'ports',
    text: `If ${host}:${port} is an HTTP API, let the trial respond there with`,
    line: `ports: { ${port}: 'http' }`,
  }
}

/** @returns undefined if no connection was refused */
export function refusedWithRemedy(refused: readonly RefusedAddress[] = []): string | undefined {
  if (refused.length === 0) return undefined
  const { text, line } = remedyFor(refused[0]!)
  return `${refusedText(refused)}. ${text}${line === undefined ? '' : ` \`${line}\``}`
}
