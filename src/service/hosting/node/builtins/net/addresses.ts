/** Maps host names to IP addresses and back. The simulated network uses names, but Node's sockets need addresses. */
import { isIP } from 'node:net'
import { mixString } from '../../../../../base/random.ts'

const LOCAL = '127.0.0.1'
const names = new Map<string, string>()

/** Derives the address from the name. It is the same in all processes, because clients may store or send it. */
export function addressOf(name: string): string {
  if (name === 'localhost') return LOCAL
  if (isIP(name) !== 0) return name
  const bits = mixString(0, name.toLowerCase())
  const address = `10.${(bits >>> 16) & 0xff}.${(bits >>> 8) & 0xff}.${bits & 0xff || 1}`
  names.set(address, name)
  return address
}

/** Returns the host name for an address, or the address itself if no name is known. */
export const nameOf = (address: string): string => names.get(address) ?? address
