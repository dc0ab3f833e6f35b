/** Tells the load balancer where a process listens, and observes the requests of the trial that arrive there. */
import { pathBelow } from '../../../../workloads/user/scripts/user-place.ts'
import type { ServiceRuntime, Surroundings } from '../runtime.ts'
import { credentialsOfRun } from '../secrets/run-credentials.ts'
import { MAX_BODY, shownBody } from '../shown-body.ts'
import { shownHeaders } from '../shown-headers.ts'
import { CALLER_HOST, RECOVERY_HOST } from './sent-requests.ts'
import { decodeResponse, isAccepted } from './http-messages.ts'
import { shortened } from '../../../base/text/shortened.ts'
import type { HostContext } from '../service-state.ts'

export function observeRequests(
  runtime: ServiceRuntime,
  { env, runState }: Pick<HostContext, 'env' | 'runState'>,
  { name, root }: { readonly name: string; readonly root: string },
  onRequest: (id: number) => void,
): Pick<Surroundings, 'listens' | 'followAccepted'> {
  return {
    listens: port => runState.loadBalancer.add({ program: name, env, port }),
    followAccepted(connection) {
      // The new steps after a trial are only shown. They must not make a traced run differ from others.
      const isOfTrial = connection.peer === CALLER_HOST
      if (!isOfTrial && !(connection.peer === RECOVERY_HOST && env.isTraced)) return undefined
      const request = runState.sentRequests.get(connection.id) ?? runState.repeatedRequests.get(connection.id)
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
          credentialsOfRun({ env, runState }).responds(response)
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
