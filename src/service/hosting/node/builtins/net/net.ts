/** Assembles `node:net` for a simulated service, from the sockets of socket.ts and the servers of server.ts. */
import * as realNet from 'node:net'
import type { Incarnation } from '../../incarnation.ts'
import type { Timers } from '../../../../../simulator/api/node/timers.ts'
import { callable, instancesOf, oldStyle } from '../../../../../simulator/api/node/callable.ts'
import { simulated } from './server.ts'
import { ServiceSocket } from './socket.ts'

/** The exports of `node:net` or `node:tls`. Only the member that the harness uses is typed. */
export interface NetModule {
  connect(...given: readonly unknown[]): ServiceSocket
  readonly [name: string]: unknown
}

export function netOf(incarnation: Incarnation, timers: Timers): NetModule {
  class Socket extends ServiceSocket {
    constructor(options?: unknown) {
      super(incarnation, timers, options)
    }
  }
  const VisibleSocket = callable(Socket)
  // Accepted sockets and TLS sockets must also pass `instanceof net.Socket`.
  Object.defineProperty(Socket, Symbol.hasInstance, instancesOf(ServiceSocket))
  const Server = simulated(incarnation, timers, oldStyle(realNet.Server))
  Object.defineProperty(Server, Symbol.hasInstance, instancesOf(realNet.Server))
  const connect = (...given: readonly unknown[]): Socket => {
    const options = (typeof given[0] === 'object' ? given[0] : {}) as realNet.TcpNetConnectOpts
    const socket = new Socket(options)
    if (options.timeout !== undefined && options.timeout > 0) socket.setTimeout(options.timeout)
    return socket.connect(...given)
  }
  const { BlockList, SocketAddress, isIP, isIPv4, isIPv6 } = realNet
  let selectsFamily = true
  let attemptMs = 250
  return {
    BlockList,
    SocketAddress,
    Socket: VisibleSocket,
    Stream: VisibleSocket,
    Server,
    connect,
    createConnection: connect,
    createServer: (...given: readonly unknown[]) => new Server(...(given as [])),
    isIP,
    isIPv4,
    isIPv6,
    getDefaultAutoSelectFamily: () => selectsFamily,
    setDefaultAutoSelectFamily: (value: boolean) => void (selectsFamily = value),
    getDefaultAutoSelectFamilyAttemptTimeout: () => attemptMs,
    setDefaultAutoSelectFamilyAttemptTimeout: (value: number) => void (attemptMs = value),
  }
}
