/**
 * Converts a PKCS12 store to PEM. Node's own reader rejects stores that have no key or use the ciphers of Java 8, and
 * it would trust a keystore's CA certificates when it verifies a broker.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { createRequire } from 'node:module'
import type Forge from 'node-forge'

/**
 * @returns all certificates for a truststore, and the first key with its chain of certificates for a keystore
 * @throws if the password is wrong, or the store is damaged or has an unknown cipher
 */
export function pkcs12ToPem(store: Buffer, password: string, use: 'truststore' | 'keystore'): string {
  const forge = createRequire(import.meta.url)('node-forge') as typeof Forge
  const { asn1, pki } = forge
  const derOf = (value: Forge.asn1.Asn1): Buffer => Buffer.from(asn1.toDer(value).getBytes(), 'latin1')
  const { safeContents } = decrypt(forge, store, password)
  const bags = safeContents.flatMap(({ safeBags }) => safeBags)
  // The library decodes only RSA, and leaves other keys and certificates as ASN.1.
  const certificates = bags
    .filter(({ type }) => type === pki.oids['certBag'])
    .map(bag => new X509Certificate(derOf(bag.cert ? pki.certificateToAsn1(bag.cert) : bag.asn1)))
  const keyBag = bags.find(({ type }) => type !== pki.oids['certBag'])
  if (use === 'truststore' || keyBag === undefined) return certificates.join('')
  const key = createPrivateKey(
    keyBag.key ? pki.privateKeyToPem(keyBag.key) : { key: derOf(keyBag.asn1), format: 'der', type: 'pkcs8' },
  )
  const chain: X509Certificate[] = []
  let next = certificates.find(one => one.checkPrivateKey(key))
  while (next !== undefined && !chain.includes(next)) {
    chain.push(next)
    next = certificates.find(one => chain.at(-1)!.checkIssued(one))
  }
  return [key.export({ format: 'pem', type: 'pkcs8' }), ...chain].join('')
}

type CipherFactory = (oid: string, parameters: unknown, password: string, ...rest: unknown[]) => unknown

/**
 * A store uses its password as UTF-16 for the integrity check and the older ciphers, but as UTF-8 for PBES2. The
 * library omits the UTF-8 encoding and takes only one password, so its function is wrapped during this call.
 */
function decrypt({ asn1, pkcs12, pki, util }: typeof Forge, store: Buffer, password: string): Forge.pkcs12.Pkcs12Pfx {
  const { pbe } = pki as unknown as { pbe: { getCipherForPBES2: CipherFactory } }
  const original = pbe.getCipherForPBES2
  pbe.getCipherForPBES2 = (oid, parameters, _, ...rest) => original(oid, parameters, util.encodeUtf8(password), ...rest)
  try {
    return pkcs12.pkcs12FromAsn1(asn1.fromDer(store.toString('latin1')), password)
  } finally {
    pbe.getCipherForPBES2 = original
  }
}
