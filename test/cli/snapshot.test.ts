/** What `trial snapshot` refuses without a broker. test/backend/running/snapshot.test.ts has the brokers. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { reservePorts } from '../../src/backend/kafka/jvm/reserve-ports.ts'
import { emptyFolder, filesIn, removeFolders, trial } from './run-cli.ts'

afterAll(removeFolders)

const PASSWORD = 'hunter2-hunter2'
const LOGIN = `security.protocol=SASL_SSL
sasl.mechanism=PLAIN
sasl.jaas.config=a.PlainLoginModule required username="me" password="${PASSWORD}";
`

it.each([
  ['a closed port', '', 'a.json', 'ECONNREFUSED'],
  ['a closed port after a warning', `ssl.other=${PASSWORD}`, 'a.json', 'ssl.other'],
  ['IAM', 'sasl.mechanism=AWS_MSK_IAM', 'a.json', 'AWS_MSK_IAM'],
  ['a JKS truststore', 'ssl.truststore.location=store', 'a.json', 'JKS'],
  ['a JKS keystore', 'ssl.keystore.location=store', 'a.json', 'JKS'],
  ['to replace its settings', '', './client.properties', '--out'],
  ['to replace a store', 'security.protocol=PLAINTEXT\nssl.keystore.location=store', 'store', '--out'],
])('refuses %s, and writes nothing', async (_, setting, out, named) => {
  const cwd = emptyFolder()
  const [port] = await reservePorts(1)
  writeFileSync(join(cwd, 'client.properties'), LOGIN + setting)
  writeFileSync(join(cwd, 'store'), Buffer.from('feedfeed00000002', 'hex'))
  const line = `snapshot --bootstrap-server 127.0.0.1:${port} --command-config client.properties --out ${out}`
  const { code, stdout, stderr } = await trial(cwd, ...line.split(' '))
  expect([code, stdout, filesIn(cwd)]).toEqual([64, '', ['client.properties', 'store']])
  expect(stderr).toContain(named)
  expect(stderr).not.toContain(PASSWORD)
  expect(readFileSync(join(cwd, 'client.properties'), 'utf8')).toBe(LOGIN + setting)
})
