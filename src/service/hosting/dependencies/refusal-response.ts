/** Builds the HTTP response of a call that a fault refuses. */
import { STATUS_CODES } from 'node:http'
import { type InjectedResponse, STATUSES_WITHOUT_BODY } from '../../../base/failure-response.ts'
import { jsonIn } from '../../definition/feeds/responses.ts'

const ASK_FOR_RETRY: readonly number[] = [429, 503]

export function refusalResponse({ status, body: given }: InjectedResponse) {
  const reason = STATUS_CODES[status] ?? 'Error'
  const body = STATUSES_WITHOUT_BODY.includes(status) ? '' : (given ?? JSON.stringify({ message: reason }))
  const headers: Readonly<Record<string, string>> = {
    'content-type': jsonIn(body) === undefined ? 'text/plain' : 'application/json',
    'content-length': String(Buffer.byteLength(body)),
    ...(ASK_FOR_RETRY.includes(status) && { 'retry-after': '1' }),
  }
  return { status, reason, headers, body }
}
