/** Tells the load balancer where a process listens, and observes the requests of the trial that arrive there. */
import type { ClientContext } from '../../../../workloads/contract.ts'
import { pathBelow } from '../../../../workloads/user/scripts/user-place.ts'
import type { ServiceRuntime, Surroundings } from '../runtime.ts'
import { credentialsOfRun } from '../secrets/run-credentials.ts'
import { MAX_BODY, shownBody } from '../shown-body.ts'
import { shownHeaders } from '../shown-headers.ts'
import { CALLER_HOST, RECOVERY_HOST, REPEATED_REQUESTS, SENT_REQUESTS } from './sent-requests.ts'
import { decodeResponse, isAccepted } from './http-messages.ts'
import { LOAD_BALANCER } from './load-balancer.ts'
import { shortened } from '../../../base/text/shortened.ts'

export function observeRequests(
  runtime: ServiceRuntime,
  { env, outside }: Pick<ClientContext, 'env' | 'outside'>,
  { name, root }: { readonly name: string; readonly root: string },
  onRequest: (id: number) => void,
): Pick<Surroundings, 'listens' | 'followAccepted'> {
  return {
    listens: port => LOAD_BALANCER.of(outside).add({ program: name, env, port }),
    followAccepted(connection) {
      // The new steps after a trial are only shown. They must not make a traced run differ from others.
      const isOfTrial = connection.peer === CALLER_HOST
      if (!isOfTrial && !(connection.peer === RECOVERY_HOST && env.isTraced)) return undefined
      const request = SENT_REQUESTS.in(outside).get(connection.id) ?? REPEATED_REQUESTS.in(outside).get(connection.id)
      if (request === undefined) return undefined
      const { id, method } = request
      // A query may hold a secret.
      const path = request.path.replace(/\?.*/s, '')
      let pieces: Uint8Array[] | undefined = []
      return {
        received() {
          if (isOfTrial) onRequest(id)
          const shown = env.isTraced && { headers: shownHeaders(request.headers) }
          env.observe({
            kind: 'service-requested',
            id,
            method,
            path,
            body: shortened(request.body, MAX_BODY),
            ...shown,
          })
        },
        sends(bytes, send) {
          send()
          pieces?.push(bytes)
          const response = pieces && decodeResponse(pieces)
          if (response === undefined) return
          const { status } = response
          credentialsOfRun({ env, outside }).responds(response)
          pieces = undefined
          const line = env.isTraced ? runtime.recentLine() : undefined
          const source = line === undefined ? null : `${pathBelow(root, line.path)}:${line.line}`
          const phase = isAccepted(status) ? 'accepted' : 'refused'
          const shown = env.isTraced && { response: shownBody(response) }
          env.observe({ kind: 'service-responded', id, status, phase, source, ...shown })
        },
      }
    },
  }
}
