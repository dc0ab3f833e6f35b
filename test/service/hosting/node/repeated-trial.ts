/** A trial of services that use time, randomness, HTTP, files and what Node does in other threads. */
import { trial } from './programs.ts'

const SERVER = `
const http = require('http'), fs = require('fs'), crypto = require('crypto'), zlib = require('zlib')
http.createServer(async (request, response) => {
  let body = ''
  for await (const piece of request) body += piece
  fs.appendFileSync('/data/log', new Date().toISOString() + ' ' + body + '\\n')
  const key = await new Promise(done => crypto.scrypt(body, 'salt', 16, { N: 16 }, (_, key) => done(key)))
  await new Promise(done => setTimeout(done, 100 * Math.random()))
  response.setHeader('x-id', crypto.randomUUID())
  zlib.gzip(key.toString('hex') + fs.readFileSync('/data/log'), (_, bytes) => response.end(bytes))
}).listen(80)
`
const CLIENT = `
const { createHash, generateKeyPairSync, webcrypto } = require('crypto')
const { publicKey } = generateKeyPairSync('ed25519')
const call = async n => {
  const body = n + String(Math.random()) + publicKey.export({ format: 'der', type: 'spki' }).toString('hex')
  const hash = await webcrypto.subtle.digest('SHA-256', Buffer.from(body))
  const response = await fetch('http://server/', { method: 'POST', body: Buffer.from(hash).toString('hex') })
  console.log(response.headers.get('x-id'), createHash('md5').update(await response.text()).digest('hex'))
}
let n = 0
setInterval(() => call(++n).catch(error => console.log(error.message)), 100)
`

export async function repeatedTrial(): Promise<{ readonly digest: string; readonly lines: readonly string[] }> {
  const { simulation, lines, run } = trial({ server: SERVER, client: CLIENT })
  await run(3)
  return { digest: simulation.digest.events, lines: lines['client']! }
}
