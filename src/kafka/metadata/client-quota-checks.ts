/** The quotas that administrators can set, and the names of addresses that they can set them for (QuotaConfig). */

export interface QuotaKey {
  /** The value must be a whole number. */
  readonly isWhole: boolean
  readonly max: number
}

export const QUOTA_KEYS: Readonly<Record<'userAndClient' | 'ip', ReadonlyMap<string, QuotaKey>>> = {
  userAndClient: new Map([
    ['producer_byte_rate', { isWhole: true, max: Number.MAX_SAFE_INTEGER }],
    ['consumer_byte_rate', { isWhole: true, max: Number.MAX_SAFE_INTEGER }],
    ['request_percentage', { isWhole: false, max: Number.MAX_VALUE }],
    ['controller_mutation_rate', { isWhole: false, max: Number.MAX_VALUE }],
  ]),
  ip: new Map([['connection_creation_rate', { isWhole: true, max: 0x7fffffff }]]),
}

/** IPv4, IPv6, or the name that every machine knows. */
export function isAddress(name: string): boolean {
  if (/^\d+(?:\.\d+){3}$/.test(name)) return name.split('.').every(part => Number(part) <= 255)
  return name === 'localhost' || (name.includes(':') && URL.canParse(`http://[${name.replace(/^\[(.*)]$/, '$1')}]`))
}
