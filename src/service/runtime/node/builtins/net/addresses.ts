/** IP addresses of the simulated network, which knows hosts by their names: each name has an address of its own. */
import { isIP } from 'node:net'
import { mixString } from '../../../../../base/random.ts'

const LOCAL = '127.0.0.1'
const names = new Map<string, string>()

/** The same in all processes, because clients may keep or send it. */
export function addressOf(name: string): string {
  if (name === 'localhost') return LOCAL
  if (isIP(name) !== 0) return name
  const bits = mixString(0, name.toLowerCase())
  const address = `10.${(bits >>> 16) & 0xff}.${(bits >>> 8) & 0xff}.${bits & 0xff || 1}`
  names.set(address, name)
  return address
}

/** The name that has this address; other addresses stand for themselves. */
export const nameOf = (address: string): string => names.get(address) ?? address
