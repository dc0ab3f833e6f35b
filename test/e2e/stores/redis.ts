/** Services on ioredis, node-redis and BullMQ. */
import type { JudgedTrial, UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'
import { FEW, READINGS, type StoreCases } from './cases.ts'

/** The journal has `enters TOKEN` and `writes TOKEN`. */
function* oneAtATime(trial: JudgedTrial): Iterable<UserFinding> {
  let inside: string | undefined
  for (const line of trial.redis('LRANGE', 'journal', 0, -1) as readonly string[]) {
    const [what, token] = line.split(' ')
    if (what === 'enters') inside = token
    else if (token !== inside) yield { anomaly: 'two-workers-in', title: `${token} wrote after ${inside} got the lock` }
  }
}

const common = { feeds: READINGS, records: FEW }

export const REDIS: StoreCases = {
  folder: 'redis',
  cases: [
    {
      name: 'ioredis',
      definition: { ...common, entry: 'ledger.js', redis: { results: ['ledger'] } },
      mistake: {
        does: 'marks a record before it writes it',
        file: 'ledger.js',
        from: 'await redis.appendOnce(`seen:${readingId}`, LEDGER, entry)',
        to: "if (await redis.set(`seen:${readingId}`, 1, 'EX', 3600, 'NX')) await redis.rpush(LEDGER, entry)",
        anomaly: 'never-handled',
      },
    },
    {
      name: 'node-redis',
      definition: { ...common, entry: 'stream.js', redis: { results: ['entries'] } },
      mistake: {
        does: 'writes outside its transaction',
        file: 'stream.js',
        from: "await redis.multi().xAdd('entries', '*', fields).setEx(done, 3600, '1').exec()",
        to: "await redis.xAdd('entries', '*', fields)\n  await redis.multi().setEx(done, 3600, '1').exec()",
        anomaly: 'handled-twice',
      },
    },
    {
      name: 'bullmq',
      definition: { ...common, entry: 'queue.js', redis: true, sinks: { 'key bull:*': { role: 'bookkeeping' } } },
      mistake: {
        does: 'lets BullMQ number its jobs',
        file: 'queue.js',
        from: 'jobId: `reading-${reading.readingId}`, ',
        to: '',
        anomaly: 'handled-twice',
      },
    },
    {
      name: 'lock',
      definition: { ...common, entry: 'lock.js', redis: true, defaultCheck: false, check: oneAtATime },
      mistake: {
        does: 'trusts a lock that may have expired',
        file: 'lock.js',
        from: "redis.writeIfLocked('lock', 'journal', token)",
        to: "redis.rpush('journal', `writes ${token}`)",
        anomaly: 'two-workers-in',
        flags: ['--faults', 'crash'],
        fault: 'pause',
      },
    },
  ],
  features: { 'redis-features': { entry: 'features.js', feeds: READINGS, records: [3, 3], instances: 1, redis: true } },
  unconfigured: { entry: 'claim.js', anomaly: 'never-handled' },
}
