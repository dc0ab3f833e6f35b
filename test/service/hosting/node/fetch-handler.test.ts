/**
 * Tests the handler interface of `fetch` in Node 26 on any Node. `npm run test:e2e -- nodes` runs a service on that
 * version.
 */
import { expect, it } from 'vitest'
import {
  type ControlledHandler,
  withCallbacks,
} from '../../../../src/service/hosting/node/builtins/http/fetch-handler.ts'

function controlled() {
  const seen: unknown[][] = []
  const controllers: Parameters<ControlledHandler['onRequestStart']>[0][] = []
  const handler = withCallbacks({
    onRequestStart: controller => void controllers.push(controller),
    onResponseStart: ({ rawHeaders }, ...rest) => void seen.push([rawHeaders?.length, ...rest]),
    onResponseData: (controller, chunk) => void (String(chunk) === 'much' && controller.pause()),
    onResponseEnd: (_, trailers) => void seen.push([trailers]),
    onResponseError: ({ aborted }, error) => void seen.push([aborted, error.message]),
  })
  handler.onConnect(reason => handler.onError(reason!))
  return { handler, seen, controller: controllers[0]! }
}

it('passes a response on, and lets the handler pause it', () => {
  const { handler, seen, controller } = controlled()
  const headers = ['Set-Cookie', 'a', 'set-cookie', 'b'].map(text => Buffer.from(text))
  handler.onHeaders(200, headers, () => seen.push(['resumed']), 'OK')
  expect([handler.onData(Buffer.from('little')), handler.onData(Buffer.from('much'))]).toEqual([true, false])
  controller.resume()
  expect(handler.onData(Buffer.from('little'))).toBe(true)
  handler.onComplete(['Sum', '1'])
  expect(seen).toEqual([[4, 200, { 'set-cookie': ['a', 'b'] }, 'OK'], ['resumed'], [{ sum: '1' }]])
})

it('aborts the request once', () => {
  const { seen, controller } = controlled()
  for (const message of ['first', 'second']) controller.abort(new Error(message))
  expect(seen).toEqual([[true, 'first']])
})
