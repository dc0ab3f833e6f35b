/** Chooses the ports of `trial serve` before the cluster starts, so that a port conflict is reported at once. */
import { createServer } from 'node:net'
import { threadId } from 'node:worker_threads'
import { TrialError } from '../../base/trial-error.ts'
import { LOOPBACK } from './broker-port.ts'

/** This range is below the ephemeral ports, so no outgoing connection takes a broker's port while it is down. */
const FIRST = 20_000
const LAST = 32_000
const PORTS_PER_THREAD = 1_100

/**
 * Returns `count` consecutive ports from `first`. If `first` is 0, it finds a free block that avoids `taken`.
 * @throws TrialError('usage') when a port is in use, or may not be opened
 */
export async function portsFrom(
  first: number,
  count: number,
  taken: readonly number[] = [],
): Promise<readonly number[]> {
  const block = (from: number): number[] => Array.from({ length: count }, (_, index) => from + index)
  if (first !== 0) {
    for (const port of block(first)) {
      const problem = await problemWith(port)
      if (problem !== undefined)
        throw new TrialError(
          'usage',
          `port ${port} ${problem === 'EADDRINUSE' ? 'is in use' : `cannot be opened: ${problem}`}`,
          'give other ports with --port and --control-port; 0 takes free ones',
        )
    }
    return block(first)
  }
  // Clusters that start at the same time begin to look at different ports.
  const start = (process.pid * count + threadId * PORTS_PER_THREAD) % (LAST - FIRST)
  for (let tried = 0; tried < LAST - FIRST; tried += count) {
    const ports = block(FIRST + ((start + tried) % (LAST - FIRST)))
    if (ports.some(port => taken.includes(port))) continue
    const problems = await Promise.all(ports.map(port => problemWith(port)))
    if (problems.every(problem => problem === undefined)) return ports
  }
  throw new TrialError('usage', `there are no ${count} free ports from ${FIRST} on`, 'name one with --port')
}

/** Tries to listen on a port. Returns the error code, or undefined if the port is free. */
export function problemWith(port: number, address = LOOPBACK): Promise<string | undefined> {
  return new Promise(resolve => {
    const server = createServer()
    server.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message))
    server.listen(port, address, () => server.close(() => resolve(undefined)))
  })
}
