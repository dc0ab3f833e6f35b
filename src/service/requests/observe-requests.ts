/** Tells the load balancer where a process listens, and observes the requests of the trial that arrive there. */
import type { ClientContext } from '../../../workloads/contract.ts'
import { pathBelow } from '../../../workloads/user/scripts/user-place.ts'
import type { ServiceRuntime, Surroundings } from '../runtime/runtime.ts'
import { CALLER_HOST, SENT_REQUESTS } from './sent-requests.ts'
import { decodeResponse, isAccepted } from './http-messages.ts'
import { LOAD_BALANCER } from './load-balancer.ts'

/** Characters of a body that traces keep. */
const MAX_SHOWN = 1_000

export function observeRequests(
  runtime: ServiceRuntime,
  { env, outside }: Pick<ClientContext, 'env' | 'outside'>,
  { name, root }: { readonly name: string; readonly root: string },
  onRequest: (id: number) => void,
): Pick<Surroundings, 'listens' | 'followAccepted'> {
  return {
    listens: port => LOAD_BALANCER.of(outside).add({ program: name, env, port }),
    followAccepted(connection) {
      const request = connection.peer === CALLER_HOST ? SENT_REQUESTS.in(outside).get(connection.id) : undefined
      if (request === undefined) return undefined
      const { id, method } = request
      // A query may hold a secret.
      const path = request.path.replace(/\?.*/s, '')
      let pieces: Uint8Array[] | undefined = []
      return {
        received() {
          onRequest(id)
          env.observe({ kind: 'service-requested', id, method, path, body: request.body.slice(0, MAX_SHOWN) })
        },
        sends(bytes, send) {
          send()
          pieces?.push(bytes)
          const status = pieces && decodeResponse(pieces)?.status
          if (status === undefined) return
          pieces = undefined
          const line = env.isTraced ? runtime.recentLine() : undefined
          const source = line === undefined ? null : `${pathBelow(root, line.path)}:${line.line}`
          const phase = isAccepted(status) ? 'accepted' : 'refused'
          env.observe({ kind: 'service-responded', id, status, phase, source })
        },
      }
    },
  }
}
