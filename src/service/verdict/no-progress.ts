/** The finding about services that were stuck when their time was over. */
import { type UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'
import { type ServiceActivity } from '../service-activity.ts'
import { type ServiceTraffic } from '../traffic/service-traffic.ts'

export function noProgress(traffic: ServiceTraffic, activity: ServiceActivity): UserFinding {
  const neverRead = (traffic.neverRead ?? []).map(({ text }) => text)
  const { failedPrograms, lastWords } = activity
  const { livelock } = traffic
  return {
    anomaly: 'no-progress',
    title:
      neverRead.length > 0
        ? `The services never read all records of ${neverRead.join(', ')}.`
        : failedPrograms.length > 0
          ? `The services did not stay up: all processes of ${failedPrograms.join(' and ')} ended with an error.`
          : 'The group of the services was still in a rebalance when their time was over.',
    because:
      livelock === undefined
        ? `All faults had ended, and the cluster worked; however, ${lastWords}.`
        : 'A process got the same records again and again, and no fault made it do so. The trial was ended early.',
    evidence: {
      neverRead,
      unread: (traffic.neverRead ?? []).flatMap(({ at }) => at ?? []),
      failedPrograms,
      ...(livelock && { livelock: { ...livelock } }),
    },
  }
}
