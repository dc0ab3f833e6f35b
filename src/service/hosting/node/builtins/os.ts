/** Replaces `node:os` for a simulated service. It describes the same small Linux machine wherever the trial runs. */
import type { Incarnation } from '../incarnation.ts'
import { OS_CONSTANTS } from './linux-constants.ts'
import { addressOf } from './net/addresses.ts'

const MEMORY = 2 ** 30

export function osOf({ env }: Incarnation) {
  return {
    EOL: '\n',
    arch: () => 'x64',
    availableParallelism: () => 1,
    constants: OS_CONSTANTS,
    cpus: () => [{ model: 'simulated', speed: 1_000, times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 } }],
    devNull: '/dev/null',
    endianness: () => 'LE',
    freemem: () => MEMORY / 2,
    getPriority: () => 0,
    homedir: () => '/home/service',
    hostname: () => env.node,
    loadavg: () => [0, 0, 0],
    machine: () => 'x86_64',
    networkInterfaces: () => ({
      eth0: [
        {
          address: addressOf(env.node),
          netmask: '255.0.0.0',
          family: 'IPv4',
          internal: false,
          mac: '02:00:00:00:00:01',
        },
      ],
    }),
    platform: () => 'linux',
    release: () => '6.0.0',
    setPriority() {},
    tmpdir: () => '/tmp',
    totalmem: () => MEMORY,
    type: () => 'Linux',
    uptime: () => env.now() / 1e6,
    userInfo: () => ({ username: 'service', uid: 1_000, gid: 1_000, homedir: '/home/service', shell: null }),
    version: () => '#1',
  }
}
