/** Tests what `trial init` learns from the pipes of NestJS. */
import { runInNewContext } from 'node:vm'
import { expect, it, vi } from 'vitest'
import { WATCHER } from '../../../src/init/records/instrument.ts'
import { LIBRARIES, Libraries, rewriterOf } from '../../../src/init/records/libraries.ts'
import { changed, pathOf, text } from '../../../src/init/records/shape.ts'
import { Watcher } from '../../../src/init/records/watcher.ts'

const NEST = '/shop/node_modules/@nestjs'
const SIZE = pathOf('value', 'size')

it('notes the field that `@Payload` names, but no method that is looked for', () => {
  const watcher = new Watcher(new Map(), 1_000_000)
  const filename = `${NEST}/microservices/factories/rpc-params-factory.js`
  runInNewContext('payload.size; payload.getConsumer', { payload: watcher.watched({}, 'value') }, { filename })
  expect([...watcher.reads]).toEqual([SIZE])
})

it('demands the type of a pipe that refuses a field', ({ onTestFinished }) => {
  const watcher = new Watcher(changed(new Map(), [[SIZE, text('size-{id}')]]), 1_000_000)
  vi.stubGlobal(WATCHER, watcher)
  onTestFinished(() => void vi.unstubAllGlobals())
  const source = rewriterOf(`${NEST}/common/pipes/parse-int.pipe.js`)!(`new (class ParseIntPipe {
    exceptionFactory = message => new Error(message)
    transform(value) { throw this.exceptionFactory('refused') }
  })().transform('size-1000000')`)
  expect(() => runInNewContext(source, { [LIBRARIES]: new Libraries() })).toThrow('refused')
  expect(watcher.demands).toMatchObject([{ path: SIZE, type: 'Int' }])
})
