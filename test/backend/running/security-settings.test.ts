/** Each security setting is obeyed in a real TLS handshake, refused, or named in a warning. */
import { execSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { createServer, type TlsOptions } from 'node:tls'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { clusterAccess } from '../../../src/backend/running/client-settings.ts'
import { RunningCluster } from '../../../src/backend/running/running-cluster.ts'
import { emptyFolder, removeFolders, trial } from '../../cli/run-cli.ts'
import { GUARD, LONG } from '../../long.ts'
import { trialError } from '../../trial-error.ts'

const SSL = 'security.protocol=SSL'
const PASSWORD = 'pässwört-密码'
let folder: string

beforeAll(() => void (folder = emptyFolder()))
afterAll(removeFolders)

function accessWith(lines: readonly string[], port = 1) {
  const file = join(folder, 'client.properties')
  writeFileSync(file, lines.join('\n').replaceAll('location=', `location=${folder}/`))
  return clusterAccess(`127.0.0.1:${port}`, file, '')
}
const nameOf = (line: string): string => line.split('=')[0]!

it.each([
  ['', 'security.protocl=SSL'],
  ['', 'secuirty.protocol=SSL'],
  ['', 'SECURITY_PROTOCOL=SSL'],
  ['', 'secruity.protcol=ssl'],
  ['', 'security.proto=SASL_SSL'],
  ['', 'ssl.protocol=SSL'],
  ['', 'producer.security.protocol=SSL'],
  ['security.protocol=PLAINTEXT', 'securityProtocol=SSL'],
  ['', 'ssl.ca.location=ca.crt'],
  [SSL, 'ssl.trustore.location=ca.crt'],
  [SSL, 'ssl.enabled.protocol=TLSv1.3'],
  [SSL, 'tls.enabled.protocols=TLSv1.3'],
  [SSL, 'ssl.crl.location=missing'],
  [SSL, 'ssl.crl.location=client.properties'],
  [SSL, 'ssl.enabled.protocols=TLSv1.1'],
  [SSL, 'ssl.enabled.protocols=TLSv1.2,TLS13'],
  [`${SSL}\nssl.enabled.protocols=TLSv1.3`, 'ssl.protocol=TLSv1.2'],
  [SSL, 'ssl.cipher.suites=TLS_AES_OTHER'],
  [SSL, 'ssl.cipher.suites=TLS_RSA_WITH_NULL_SHA256'],
  [SSL, 'ssl.cipher.suites=OTHER'],
  [SSL, 'ssl.curves.list=other'],
  [SSL, 'ssl.sigalgs.list=other'],
  [SSL, 'ssl.providers=base,fips'],
  [SSL, 'security.providers=a.FipsProviderCreator'],
  [SSL, 'ssl.truststore.type=PKCS11'],
])('after %j, %s is refused', (before, line) => {
  expect(() => accessWith([before, line])).toThrow(trialError('input', nameOf(line)))
})

it.each(['ssl.clr.location', 'ssl.location.crl'])('%s is taken for the name with the same letters', name => {
  expect(() => accessWith([SSL, `${name}=a`])).toThrow(trialError('input', 'ssl.crl.location'))
})

it.each(['security protocol=SSL', 'export security.protocol="SASL_SSL"', '-X security.protocol=ssl'])(
  'the line %s, whose name ends at the space, is refused',
  line => expect(() => accessWith([line])).toThrow(trialError('input', 'security.protocol')),
)

it.each(['listener.security.protocol.map=SSL:SSL', 'client.id=no-ssl', 'security.protocol=PLAINTEXT\nclient.id=ssl'])(
  'a file with %j connects without TLS',
  line => expect(accessWith([line])).toMatchObject({ tls: undefined, warnings: [] }),
)

it('`trial run` prints a warning even if it cannot connect', LONG, async () => {
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  writeFileSync(join(folder, 'login'), 'sasl.mechanism=PLAIN')
  const { stderr } = await trial(folder, 'run', '--bootstrap-server', address, '--command-config', 'login')
  expect(stderr).toMatch(/warning: .*sasl\.mechanism[^]*error: /)
})

it.each([
  [SSL, 'ssl.trustmanager.algorithm=PKIX'],
  [SSL, 'ssl.providers=default, legacy'],
  [SSL, 'ssl.certificate.location=client.crt'],
  [SSL, 'ssl.truststore.password=other'],
  [SSL, 'admin.ssl.enabled.protocols=TLSv1.3'],
  [SSL, 'KAFKA_SASL_MECHANISM=PLAIN'],
  [SSL, 'tls.version=1.3'],
  ['security.protocol=PLAINTEXT', 'admin.security.protocol=SSL'],
  [SSL, 'sasl.kerberos.service.name=kafka'],
  [SSL, 'security.inter.broker.protocol=PLAINTEXT'],
  ['security.protocol=PLAINTEXT', 'ssl.ca.location=ca.crt'],
])('after %j, %s gets a warning', (before, line) => {
  const unremarkable = ['ssl.provider=', 'ssl.cipher.suites=', 'acks=all', 'https.ca.location=a']
  expect(accessWith([before, line, ...unremarkable]).warnings).toEqual([expect.stringContaining(nameOf(line))])
})

it.each(['sasl.password=hunter', 'sasl.passwordhunter=='])('the warning about %s has no secret', line => {
  expect(accessWith([SSL, line]).warnings).toEqual([expect.not.stringContaining('hunter')])
})

const WRITE_STORES = String.raw`set -e
  new() { n=$1; shift
    openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=$n -keyout $n.key -out $n.crt "$@"; }
  ca() { n=$1; shift; openssl ca -config ca.conf -cert $n.crt -keyfile $n.key "$@"; }
  new root
  new middle -CA root.crt -CAkey root.key
  new broker -CA middle.crt -CAkey middle.key -addext subjectAltName=IP:127.0.0.1
  new other -CA middle.crt -CAkey middle.key
  cat broker.crt middle.crt > chain.crt
  cat root.crt middle.crt > issuers.crt
  touch index
  printf '[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=2\n' > ca.conf
  ca root -gencrl > root.crl
  for name in other broker; do ca middle -revoke $name.crt; ca middle -gencrl | cat root.crl - > $name.crl; done
  p12() { openssl pkcs12 -export -inkey other.key -in other.crt -passout pass:${PASSWORD} "$@"; }
  p12 -out aes.p12
  p12 -out legacy.p12 -legacy`

describe('a TLS server', LONG, () => {
  const TLS_12: TlsOptions = { maxVersion: 'TLSv1.2', ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256' }
  const read = (name: string): Buffer => readFileSync(join(folder, name))

  beforeAll(() => void execSync(WRITE_STORES, { cwd: folder, stdio: 'pipe' }))

  /** `received` has the version and the cipher suite of each connection on which a request has arrived. */
  async function connectWith(settings: string, options: TlsOptions = {}) {
    const received: string[] = []
    const server = createServer({ key: read('broker.key'), cert: read('chain.crt'), ...options }, socket => {
      socket.on('error', () => {})
      socket.once('data', () => {
        received.push(`${socket.getProtocol()} ${socket.getCipher().standardName}`)
        socket.destroy()
      })
    }).listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const access = accessWith([SSL, 'ssl.ca.location=root.crt', settings], (server.address() as AddressInfo).port)
    const cluster = new RunningCluster(access)
    onTestFinished(() => cluster.close())
    const error: unknown = await cluster.connection().catch(reason => reason)
    return { received, error, warnings: access.warnings }
  }

  it.each<[string, TlsOptions?]>([
    ['ssl.ca.location=other.crt'],
    ['ssl.ca.location=other.crt\nenable.ssl.certificate.verification=false'],
    ['ssl.crl.location=broker.crl'],
    ['ssl.crl.location=broker.crl\nssl.ca.location=broker.crt'],
    ['ssl.crl.location=broker.crl\nssl.endpoint.identification.algorithm=none'],
    ['ssl.crl.location=root.crl'],
    ['ssl.enabled.protocols=TLSv1.3', TLS_12],
    ['ssl.protocol=TLSv1.2', { minVersion: 'TLSv1.3' }],
    ['ssl.cipher.suites=ECDHE-ECDSA-AES256-GCM-SHA384', TLS_12],
    ['ssl.cipher.suites=TLS_AES_128_GCM_SHA256', TLS_12],
    ['ssl.curves.list=P-384', { ecdhCurve: 'P-256' }],
    ['ssl.sigalgs.list=RSA-PSS+SHA256'],
  ])('gets no request if it violates %j', GUARD, async (settings, options) => {
    expect(await connectWith(settings, options)).toMatchObject({ received: [], error: { problem: 'tls' } })
  })

  it('gets no request if its certificate is for another host', GUARD, async () => {
    const other = { key: read('other.key'), cert: Buffer.concat([read('other.crt'), read('middle.crt')]) }
    expect(await connectWith('', other)).toMatchObject({ received: [], error: { problem: 'tls' } })
    expect((await connectWith('ssl.endpoint.identification.algorithm=none', other)).received).toHaveLength(1)
  })

  it('is refused with a hint at the revocation list if only its own certificate is trusted', async () => {
    const { error } = await connectWith('ssl.crl.location=other.crl\nssl.ca.location=broker.crt', {
      cert: read('broker.crt'),
    })
    expect(error).toMatchObject({ hint: expect.stringContaining('ssl.crl.location') })
  })

  it.each<[string, string, TlsOptions?]>([
    ['ssl.crl.location=other.crl', 'TLSv1.3'],
    ['ssl.crl.location=other.crl\nssl.ca.location=issuers.crt', 'TLSv1.3'],
    ['ssl.enabled.protocols=TLSv1.2, TLSv1.1,TLSv1', 'TLSv1.2'],
    ['ssl.protocol=TLSv1.3\nssl.truststore.type=PEM', 'TLSv1.2', TLS_12],
    ['ssl.cipher.suites=ECDHE-ECDSA-AES256-GCM-SHA384', 'TLSv1.3'],
    ['ssl.cipher.suites=ECDHE+AESGCM:!AES128', 'WITH_AES_256_GCM', { maxVersion: 'TLSv1.2' }],
    ['ssl.curves.list=P-384:P-256\nssl.sigalgs.list=ECDSA+SHA256', 'TLSv1.3'],
    ...[
      'TLS_CHACHA20_POLY1305_SHA256',
      'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384',
      'TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256',
      'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256',
    ].map((suite): [string, string] => [`ssl.cipher.suites=${suite}, TLS_EMPTY_RENEGOTIATION_INFO_SCSV`, suite]),
  ])('gets a request with %j over %s', async (settings, negotiated, options) => {
    const { received, warnings } = await connectWith(settings, options)
    expect([received, warnings]).toEqual([[expect.stringContaining(negotiated)], []])
  })

  it.each(['aes.p12', 'legacy.p12'])('accepts the key of %s, whose password is not ASCII', async file => {
    const settings = `ssl.keystore.location=${file}\nssl.keystore.password=${PASSWORD}`
    const { received } = await connectWith(settings, { requestCert: true, ca: read('issuers.crt') })
    expect(received).toHaveLength(1)
    expect(() => accessWith([SSL, `${settings}ä`])).toThrow(trialError('input', 'ssl.keystore.location'))
  })
})
