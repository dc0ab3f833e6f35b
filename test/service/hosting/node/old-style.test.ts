/** Tests that programs can inherit from classes of Node with `Base.call(this)`, as graceful-fs does. */
import { expect, it } from 'vitest'
import { output } from './programs.ts'

const INHERIT = `
const inherit = Base => {
  function Own() { return Base.apply(this, arguments), this }
  require('util').inherits(Own, Base)
  return Own
}`

it('streams of files', async () => {
  const lines = await output(`${INHERIT}
const fs = require('fs')
new (inherit(fs.WriteStream))('log.txt').end('written').on('close', () => {
  new (inherit(fs.ReadStream))('log.txt', 'utf8').on('data', print)
  fs.ReadStream('log.txt', 'utf8').on('data', print)
})`)
  expect(lines).toEqual(['written', 'written'])
})

it('sockets, servers and requests', async () => {
  const lines = await output(`${INHERIT}
const [net, http] = [require('net'), require('http')]
new (inherit(net.Server))(socket => socket.end('plain')).listen(1000)
new (inherit(net.Socket))().connect(1000).setEncoding('utf8').on('data', text => {
  print(text)
  const ServerResponse = inherit(http.ServerResponse)
  new (inherit(http.Server))({ ServerResponse }, (_, response) => response.end('web')).listen(1001)
  new (inherit(http.ClientRequest))('http://localhost:1001', got => got.setEncoding('utf8').on('data', print)).end()
})`)
  expect(lines).toEqual(['plain', 'web'])
})

it('`Module` can be called without `new`', async () => {
  expect(await output(`print(require('module')('a.js').id)`)).toEqual(['a.js'])
})
