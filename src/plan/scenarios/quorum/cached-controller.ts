/**
 * In half of the plans with several possible controllers, servers keep sending to the controller that they know, as Kafka's do
 * (controller-channel.ts). Own random stream, see `scenario.ts`.
 */
import fc, { type Random } from 'fast-check'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export function drawCachedController({ servers, cluster }: ScenarioBounds, random: Random): ScenarioParts {
  const controllers = servers.filter(({ roles }) =>
    roles.includes(cluster.metadata === 'zookeeper' ? 'broker' : 'controller'),
  )
  return controllers.length > 1 && drawOne(fc.boolean(), random) ? { buggify: ['cached-controller'] } : {}
}
