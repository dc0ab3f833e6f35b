/**
 * The first process of a network namespace. It configures the namespace, accepts the connections of the processes
 * inside, and sends each socket to the harness, so no traffic passes through it. It ends when the harness does.
 */
import { once } from 'node:events'
import { connect, createServer, type Server, Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { type AgentMessage, type AgentMethods, type AgentRequest, ownNamespaces } from './messages.ts'
import { NameServer } from './name-server.ts'
import {
  addRoutes,
  addRules,
  AGENT_ADDRESS,
  CATCH_ALL_PORT,
  originalDestination,
  OWN_ADDRESS,
  takeRefusedPorts,
} from './routing.ts'
import { runTool } from './run-tool.ts'

const names = new NameServer()
const connectedNames = new Set<string>()
const servers = new Map<number, Server>()
/** The path of nft. It is set once the nftables rules are installed. */
let nft: string | undefined
/** The path of the tool that sets the host name, which Node cannot do. */
let hostname: string

const send = (message: AgentMessage, socket?: Socket): void => void process.send!(message, socket, {}, () => {})

function accept(socket: Socket): void {
  const destination = originalDestination(socket.on('error', () => {}))
  // One of the agent's own connections must not be forwarded to the harness again, or it would loop forever.
  if (destination === undefined || socket.remoteAddress!.endsWith(AGENT_ADDRESS)) return void socket.destroy()
  const { address, port } = destination
  const isOwn = ['127.0.0.1', '::1', OWN_ADDRESS].includes(address)
  const host = isOwn ? 'localhost' : (names.nameOf(address) ?? address)
  connectedNames.add(host)
  // Otherwise Node tracks the socket for its server in both processes, with listeners that are never removed.
  Object.assign(socket, { server: null })
  send({ connection: { host, port } }, socket)
}

/** Listening on all addresses is safe here, because the namespace has only a loopback interface. */
const listenOn = (port: number): Server => createServer({ pauseOnConnect: true, noDelay: true }, accept).listen(port)

const methods: AgentMethods = {
  async setUp(setup) {
    if (ownNamespaces().some(one => setup.outerNamespaces.includes(one))) throw new Error('unshare made no namespace')
    hostname = setup.tools.hostname
    addRoutes(setup.tools.ip)
    await names.listen()
    if (setup.tools.nft === undefined) return false
    try {
      addRules(setup.tools.nft, setup.redirectedPorts)
    } catch {
      // The kernel lacks a module of nftables, or nft is too old for the rules.
      return false
    }
    nft = setup.tools.nft
    await once(listenOn(CATCH_ALL_PORT), 'listening')
    return true
  },

  async setHostname(name) {
    names.ownName = name
    runTool(hostname, [name])
  },

  async listen(ports) {
    for (const [port, server] of servers) if (!ports.includes(port) && servers.delete(port)) server.close()
    const added = [...new Set(ports)].filter(port => !servers.has(port))
    for (const port of added) servers.set(port, listenOn(port))
    await Promise.all(added.map(port => once(servers.get(port)!, 'listening')))
  },

  settle: () => sleep(1),

  async connect(port) {
    // The socket is paused, because any bytes that the agent read would never reach the harness.
    const socket = connect({ host: '127.0.0.1', port, localAddress: AGENT_ADDRESS, noDelay: true }).pause()
    await once(socket, 'connect')
    return socket
  },

  async reset() {
    await methods.listen([])
    const unusedNames = [...names.asked].filter(name => !connectedNames.has(name))
    names.asked.clear()
    connectedNames.clear()
    return { unusedNames, refusedPorts: nft === undefined ? [] : takeRefusedPorts(nft) }
  },
}

process.on('disconnect', () => process.exit())
// Node delays `disconnect` while a socket is being sent, forever if the harness is killed. So the agent also polls.
const harness = process.ppid
setInterval(() => process.ppid !== harness && process.exit(), 1_000).unref()
process.on('message', ({ id, method, argument }: AgentRequest) => {
  methods[method](argument as never).then(
    result => (result instanceof Socket ? send({ id }, result) : send({ id, result })),
    (error: Error) => send({ id, error: error.message }),
  )
})
