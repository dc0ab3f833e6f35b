/** The client settings that vendors hand out, a distant cluster and SIGHUP, on a real broker. */
import { execSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { type JvmGroup, LOOPBACK } from '../../../src/backend/kafka/jvm/jvm-group.ts'
import { KafkaServer } from '../../../src/backend/kafka/jvm/kafka-server.ts'
import { openKafka } from '../../../src/backend/kafka/jvm/open-kafka.ts'
import { reservePorts } from '../../../src/backend/kafka/jvm/reserve-ports.ts'
import { clusterAccess } from '../../../src/backend/running/client-settings.ts'
import { RunningCluster } from '../../../src/backend/running/running-cluster.ts'
import { shellWords } from '../../../src/formats/shell-words.ts'
import { emptyFolder, filesIn, inShell, MAIN, removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { campaignOn, topicsOn } from './campaigns.ts'

const PASSWORD = 'dummyZq7+x//9Kw'
const WAIT = { timeout: 240_000, interval: 200 }
const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule required'
const LOGIN = `username="admin" password="${PASSWORD}";`
const LISTENERS = ['LOGIN', 'MUTUAL', 'DISTANT', 'INTERNAL', 'CONTROLLER']

/** An intermediate authority signs the clients' certificates, so a client has to send its chain. */
const WRITE_STORES = `set -e
  ec='-newkey ec -pkeyopt ec_paramgen_curve:P-256'
  new() { n=$1; shift; openssl req -x509 -nodes -days 2 -subj /CN=$n -keyout $n.key -out $n.crt "$@"; }
  leaf='-addext basicConstraints=CA:FALSE'
  new ca -newkey rsa:2048
  new other $ec
  new middle $ec -CA ca.crt -CAkey ca.key
  new broker -newkey rsa:2048 -CA ca.crt -CAkey ca.key $leaf -addext subjectAltName=IP:${LOOPBACK}
  new sibling $ec -CA ca.crt -CAkey ca.key $leaf -subj /CN=broker -addext subjectAltName=IP:${LOOPBACK}
  new rsa -newkey rsa:2048 -CA middle.crt -CAkey middle.key $leaf
  new ec $ec -CA middle.crt -CAkey middle.key $leaf
  cat broker.key broker.crt ca.crt > broker.pem
  cat rsa.crt middle.crt > chain.crt
  cat ca.crt middle.crt > issuers.crt
  mkdir authorities; cp other.crt ca.crt authorities
  p12() { n=$1; shift; openssl pkcs12 -export -inkey $n.key -in $n.crt -certfile issuers.crt -passout env:P "$@"; }
  p12 rsa -out rsa.p12
  p12 ec -out ec.p12
  p12 rsa -out legacy.p12 -legacy
  openssl rsa -in rsa.key -traditional -aes256 -passout env:P -out encrypted.key
  tool() { keytool -J-XX:TieredStopAtLevel=1 -noprompt -storepass $P "$@"; }
  tool -importcert -file ca.crt -keystore ca.p12 -storetype PKCS12
  tool -importcert -file ca.crt -keystore 'ca store.jks' -storetype JKS
  tool -importcert -file broker.crt -keystore broker.p12 -storetype PKCS12
  tool -importcert -file ca.crt -keystore cacerts -storetype PKCS12 \
    -J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE -J-Dkeystore.pkcs12.macAlgorithm=NONE
  tool -importkeystore -srckeystore rsa.p12 -srcstorepass $P -destkeystore rsa.jks -deststoretype JKS`

const SSL = 'security.protocol=SSL'
const SASL = 'security.protocol=SASL_SSL'
const store = (use: string, file: string): string[] => [
  ...(file.endsWith('.p12') ? [`ssl.${use}.type=PKCS12`] : []),
  `ssl.${use}.location=${file}`,
  `ssl.${use}.password=${PASSWORD}`,
]
const scram = (bits: number): string[] => [
  SASL,
  `sasl.mechanism=SCRAM-SHA-${bits}`,
  `sasl.jaas.config=${SCRAM} ${LOGIN}`,
]
const kcat = (mechanism: string): string[] => [
  SASL,
  `sasl.mechanisms=${mechanism}`,
  'sasl.username=admin',
  `sasl.password=${PASSWORD}`,
]
const KCAT_TLS = ['security.protocol=ssl', 'ssl.certificate.location=chain.crt', 'ssl.ca.location=ca.crt']
const JAAS_FILE = "KAFKA_OPTS='-Xmx1g -Djava.security.auth.login.config=jaas.conf'"
/** These vendors have certificates of a public authority. */
const PUBLIC = 'NODE_EXTRA_CA_CERTS=ca.crt'

afterAll(removeFolders)

describe('a broker with TLS and SASL', LONG, () => {
  let group: JvmGroup
  let ports: readonly number[]
  const portOf = (listener: string): number => ports[LISTENERS.indexOf(listener)]!
  const addressOf = (listener: string): string => `${LOOPBACK}:${portOf(listener)}`
  const linkAddress = (): string => `${LOOPBACK}:${ports.at(-1)}`
  const path = (name: string): string => join(group.folder, name)
  const shell = (line: string, input = ''): Buffer =>
    execSync(line, { cwd: group.folder, stdio: 'pipe', input, env: { ...process.env, P: PASSWORD } })

  beforeAll(async () => {
    group = await openKafka()
    ports = await reservePorts(LISTENERS.length + 1)
    shell(WRITE_STORES)
    writeFileSync(path('jaas.conf'), `KafkaClient {\n  ${SCRAM}\n  ${LOGIN}\n};\n`)
    const urls = LISTENERS.map(name => `${name}://${addressOf(name)}`)
    const settings = {
      'node.id': 1,
      'process.roles': 'broker,controller',
      listeners: urls.join(),
      'advertised.listeners': urls.slice(0, -1).join().replace(addressOf('DISTANT'), linkAddress()),
      'controller.quorum.voters': `1@${addressOf('CONTROLLER')}`,
      'listener.security.protocol.map':
        'LOGIN:SASL_SSL,MUTUAL:SSL,DISTANT:SASL_SSL,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name': 'INTERNAL',
      'offsets.topic.replication.factor': 1,
      'offsets.topic.num.partitions': 1,
      'transaction.state.log.replication.factor': 1,
      'transaction.state.log.min.isr': 1,
      'transaction.state.log.num.partitions': 1,
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': path('broker.pem'),
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': path('ca.crt'),
      'listener.name.mutual.ssl.client.auth': 'required',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
      ...Object.fromEntries(
        ['login', 'distant'].flatMap(name => [
          [`listener.name.${name}.plain.sasl.jaas.config`, `${PLAIN} user_admin="${PASSWORD}";`],
          ...[256, 512].map(bits => [`listener.name.${name}.scram-sha-${bits}.sasl.jaas.config`, `${SCRAM};`]),
        ]),
      ),
    }
    const formatFlags = [256, 512].flatMap(bits => [
      '--add-scram',
      `SCRAM-SHA-${bits}=[name=admin,password=${PASSWORD}]`,
    ])
    const server = new KafkaServer(group, { settings, formatFlags })
    await server.format()
    server.start()
    await vi.waitFor(() => expect(server.log.join('\n')).toContain('Server started'), WAIT)
  })
  afterAll(() => group.close())

  function configOf(lines: readonly string[]): string {
    writeFileSync(path('client.properties'), lines.join('\n'))
    return path('client.properties')
  }
  const listenerFor = (lines: readonly string[]): string => (lines.includes(SASL) ? 'LOGIN' : 'MUTUAL')

  function expectNoPassword(folder: string, outcome: object): void {
    const written = filesIn(folder).map(file => readFileSync(join(folder, file), 'latin1'))
    expect([JSON.stringify(outcome), ...written].filter(text => text.includes(PASSWORD))).toEqual([])
  }

  async function snapshot(lines: readonly string[], variable = 'KAFKA_OPTS=') {
    const out = emptyFolder()
    const flags = `--bootstrap-server ${addressOf(listenerFor(lines))} --command-config ${configOf(lines)}`
    const outcome = await inShell(group.folder, `export ${variable}; trial snapshot ${flags} --out ${out}/c.json`)
    expectNoPassword(out, outcome)
    return { ...outcome, files: filesIn(out) }
  }

  async function expectSnapshot(lines: readonly string[], variable?: string): Promise<void> {
    const { code, files, stderr } = await snapshot(lines, variable)
    expect([code, files], stderr).toEqual([0, ['c.json']])
  }

  it.each<[string, string[], string?]>([
    ['Aiven, kcat with a certificate', [...KCAT_TLS, 'ssl.key.location=rsa.key']],
    ['Aiven, kcat with SASL', [...kcat('SCRAM-SHA-256'), 'ssl.ca.location=ca.crt']],
    [
      'Confluent, Java',
      [SASL, 'sasl.mechanism=PLAIN', `sasl.jaas.config=${PLAIN} ${LOGIN}`, `basic.auth.user.info=a:${PASSWORD}`],
      PUBLIC,
    ],
    ['Confluent, librdkafka', kcat('PLAIN'), PUBLIC],
    [
      'MSK, SCRAM with the cacerts of Java 18',
      [SASL, 'sasl.mechanism=SCRAM-SHA-512', 'ssl.truststore.location=cacerts'],
      JAAS_FILE,
    ],
    ['Redpanda', scram(256), PUBLIC],
    ['Strimzi, a certificate', [SSL, ...store('truststore', 'ca.p12'), ...store('keystore', 'rsa.p12')]],
    ['Strimzi, SCRAM', [...scram(512), ...store('truststore', 'ca.p12')]],
    ["only the broker's certificate as PEM", [...scram(512), 'ssl.truststore.location=broker.crt']],
    ["only the broker's certificate as PKCS12", [...scram(512), ...store('truststore', 'broker.p12')]],
    ['a folder of authorities', [...kcat('PLAIN'), 'ssl.ca.location=authorities']],
    ['an encrypted key', [...KCAT_TLS, 'ssl.key.location=encrypted.key', `ssl.key.password=${PASSWORD}`]],
    [
      'protocols and cipher suites of Java',
      [
        ...scram(512),
        'ssl.enabled.protocols=TLSv1.2,TLSv1.1,TLSv1',
        'ssl.cipher.suites=TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384',
      ],
      PUBLIC,
    ],
    ['an elliptic key', [SSL, ...store('keystore', 'ec.p12')], PUBLIC],
    ['the ciphers of Java 8', [SSL, ...store('keystore', 'legacy.p12')], PUBLIC],
  ])('accepts %s', (_, lines, variable) => expectSnapshot(lines, variable))

  it.each([
    ['Strimzi', ['ssl.truststore.certificates', 'ssl.keystore.key', 'ssl.keystore.certificate.chain']],
    ['librdkafka', ['ssl.ca.pem', 'ssl.key.pem', 'ssl.certificate.pem']],
  ])('accepts the PEM text of %s', (_, names) => {
    const texts = ['ca.crt', 'rsa.key', 'chain.crt'].map(file => readFileSync(path(file), 'utf8').trim())
    return expectSnapshot([SSL, ...names.map((name, i) => `${name}=${texts[i]!.replaceAll('\n', ' \\\n')}`)])
  })

  it.each<[string, string[], string, string?]>([
    [
      "Aiven, Kafka's tools",
      [SSL, 'ssl.protocol=TLS', ...store('truststore', 'ca store.jks'), ...store('keystore', 'rsa.p12')],
      PASSWORD,
    ],
    ['MSK, a certificate', [SSL, 'ssl.truststore.location=ca store.jks', ...store('keystore', 'rsa.p12')], ''],
    ['MSK, SCRAM', [SASL, 'sasl.mechanism=SCRAM-SHA-512', 'ssl.truststore.location=ca store.jks'], '', JAAS_FILE],
    ['a JKS keystore', [SSL, ...store('keystore', 'rsa.jks')], PASSWORD, PUBLIC],
  ])('accepts %s after the printed command', async (_, lines, typed, variable) => {
    const { code, stderr } = await snapshot(lines, variable)
    expect(code).toBe(64)
    const command = /`(keytool .*)`/.exec(stderr)![1]!
    const converted = shellWords(command).at(-1)
    shell(command, `${typed}\n`.repeat(3))
    await expectSnapshot(
      lines.map(line => line.replace(/=.*\.jks$/, `=${converted}`)),
      variable,
    )
  })

  it.each([
    ['AWS_MSK_IAM', [SASL, 'sasl.mechanism=AWS_MSK_IAM']],
    ['GSSAPI', kcat('GSSAPI')],
    ['ssl.keystore.password', [SSL, ...store('keystore', 'rsa.p12'), `ssl.keystore.password=${PASSWORD}0`]],
    ['ssl.truststore.password', [...scram(512), 'ssl.truststore.location=ca.p12']],
    ['ssl.keystore.location', [SSL, ...store('keystore', 'ca.p12')]],
  ])('is not reached, and the error names %s', async (name, lines) => {
    expect(await snapshot(lines)).toMatchObject({ code: 64, files: [], stderr: expect.stringContaining(name) })
  })

  it.each([
    ['another host name', 'localhost', [...scram(512), ...store('truststore', 'ca.p12')]],
    ["another host name with the broker's certificate", 'localhost', [...scram(512), 'ssl.ca.location=broker.crt']],
    ['another authority', LOOPBACK, [...scram(512), 'ssl.ca.location=other.crt']],
    ['another certificate of its name and authority', LOOPBACK, [...scram(512), 'ssl.ca.location=sibling.crt']],
    ['an authority that only the keystore has', LOOPBACK, [SSL, ...store('keystore', 'rsa.p12')]],
    ['a setting against verification', LOOPBACK, [...kcat('PLAIN'), 'enable.ssl.certificate.verification=false']],
  ])('is not trusted with %s', async (_, host, lines) => {
    const config = configOf(lines.map(line => line.replace('location=', `location=${group.folder}/`)))
    const cluster = new RunningCluster(clusterAccess(`${host}:${portOf(listenerFor(lines))}`, config))
    await expect(cluster.metadata([]).finally(() => cluster.close())).rejects.toMatchObject({ problem: 'tls' })
  })

  it('passes a trial over a link with a round trip of 400 ms', async () => {
    const pass = (from: Socket, to: Socket): Socket =>
      from
        .setNoDelay()
        .on('error', () => {})
        .on('data', data => setTimeout(() => to.write(data), 200))
        .on('close', () => setTimeout(() => to.destroy(), 200))
    const link = createServer(client => {
      const broker = connect(portOf('DISTANT'), LOOPBACK)
      pass(client, broker)
      pass(broker, client)
    }).listen(ports.at(-1), LOOPBACK)
    onTestFinished(() => void link.close())
    const config = configOf([...scram(512), `ssl.truststore.location=${path('ca.crt')}`])
    const flags = `--command-config ${config} --seed 1 --seeds 1 --sim-time 6s --ops 40`
    const outcome = await campaignOn(linkAddress(), `idempotent ${flags}`)
    expect([outcome.code, outcome.trials], outcome.stdout).toMatchObject([0, [{ verdict: 'valid' }]])
    expectNoPassword(outcome.cwd, outcome)
  })

  it('keeps no topic after SIGHUP', async () => {
    const servers = addressOf('INTERNAL')
    const child = spawn(process.execPath, [MAIN, 'run', 'idempotent', '--bootstrap-server', servers], {
      cwd: emptyFolder(),
    })
    const exited = once(child, 'exit')
    onTestFinished(() => void child.kill('SIGKILL'))
    await expect.poll(() => topicsOn(servers), WAIT).not.toEqual([])
    // A closed terminal takes no more output.
    for (const stream of [child.stdout, child.stderr]) stream.destroy()
    child.kill('SIGHUP')
    expect(await exited).toEqual([129, null])
    await expect.poll(() => topicsOn(servers), WAIT).toEqual([])
  })
})
