/** Where a login comes from, and how the versions are negotiated. vendors.test.ts has a real broker. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { clusterAccess } from '../../../src/backend/running/client-settings.ts'
import { RunningCluster } from '../../../src/backend/running/running-cluster.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { decodeRequest, encodeFrame } from '../../../src/kafka/protocol/frame-bytes.ts'
import { FrameSplitter } from '../../../src/kafka/wire/frame-splitter.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'
import { trialError } from '../../trial-error.ts'

afterAll(removeFolders)

describe('the login', () => {
  const OTHER_SECTION = 'Client { a.Module required username="zookeeper" password="other"; };'
  const JAAS = String.raw`KafkaClient /* of the tools */ {
      a.Module required username=file password="a//b};\"/*" // password="old"
      /* username="old" */;
    };
    ${OTHER_SECTION}`

  function accessWith(settings: string, jaas = JAAS) {
    const folder = emptyFolder()
    const file = join(folder, 'client.properties')
    const jaasFile = join(folder, 'jaas.conf')
    writeFileSync(file, `security.protocol=sasl_plaintext\nsasl.mechanisms=PLAIN\n${settings}`)
    writeFileSync(jaasFile, jaas)
    return {
      jaasFile,
      ...clusterAccess('127.0.0.1:1', file, `-Xmx1g -Dpw=a=b '-Djava.security.auth.login.config=${jaasFile}'`),
    }
  }

  it.each([
    ['', 'file', 'a//b};"/*'],
    ['sasl.username=kcat\nsasl.password=a\\b#c', 'kcat', 'a\\b#c'],
    ['sasl.password=a\\user\\\nsasl.username=CORP\\ursula', 'CORP\\ursula', 'a\\user\\'],
    ["sasl.username=kcat\nsasl.jaas.config=a.Module required username='java' password='{a}';", 'java', '{a}'],
  ])('with the settings %j is that of %s', (settings, username, password) => {
    expect(accessWith(settings).sasl).toEqual({ mechanism: 'PLAIN', username, password })
  })

  it('is not taken from another section, or completed from another source', () => {
    expect(() => accessWith('', OTHER_SECTION)).toThrow(trialError('input'))
    expect(() => accessWith('sasl.username=kcat')).toThrow(trialError('input'))
  })

  it('has the system properties of KAFKA_OPTS filled in, but only in a JAAS file', () => {
    const login = 'a.Module required username="${{pw}}" password="<${pw}>";'
    expect(accessWith('', `KafkaClient { ${login} };`).sasl).toMatchObject({ username: '${{pw}}', password: '<a=b>' })
    expect(accessWith(`sasl.jaas.config=${login}`).sasl).toMatchObject({ password: '<${pw}>' })
    const undefinedProperty = () => accessWith('', 'KafkaClient { a.Module required username=a password="${Zq7}"; };')
    expect(undefinedProperty).toThrow(trialError('input', 'password', 'KAFKA_OPTS'))
    expect(undefinedProperty).not.toThrow('Zq7')
  })

  it('has files that no output may replace', () => {
    const { files, jaasFile } = accessWith('ssl.key.location=client.key')
    expect(files).toEqual(expect.arrayContaining([jaasFile, 'client.key']))
  })
})

it.each([
  ['names its versions', { accepts: 2, names: 2, format: 0 }, [4, 2], 'connected'],
  ['refuses in a newer format', { accepts: 2, names: 2, format: 3 }, [4, 0], 'connected'],
  ['names a version that it refuses', { accepts: 2, names: 4, format: 0 }, [4, 3, 2], 'connected'],
  ['refuses every version', { accepts: -1, names: 0, format: 0 }, [4, 0], 'unsupported'],
])('ApiVersions is negotiated with a broker that %s', async (_, { accepts, names, format }, versions, result) => {
  const asked: number[] = []
  const apiKeys = [{ apiKey: ApiKey.ApiVersions, minVersion: 0, maxVersion: names }]
  const server = createServer(socket => {
    const splitter = new FrameSplitter()
    socket.on('data', chunk => {
      for (const bytes of splitter.push(chunk)) {
        const request = decodeRequest(bytes)
        asked.push(request.apiVersion)
        const [apiVersion, errorCode] =
          request.apiVersion > accepts ? [format, ErrorCode.UNSUPPORTED_VERSION] : [request.apiVersion, ErrorCode.NONE]
        socket.write(encodeFrame({ ...request, apiVersion, isResponse: true, body: { errorCode, apiKeys } }))
      }
    })
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const cluster = new RunningCluster(clusterAccess(`127.0.0.1:${(server.address() as AddressInfo).port}`, undefined))
  onTestFinished(() => cluster.close())
  const outcome = await cluster.connection().then(
    () => 'connected',
    ({ problem }) => problem,
  )
  expect([asked, outcome]).toEqual([versions, result])
})
