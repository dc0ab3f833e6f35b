/**
 * Protects the user's local servers from a service that runs without network isolation. A variable such as REDIS_HOST
 * holds a host without a port (a bare host), and the service may add a hard-coded port, so that 127.0.0.1 would lead to
 * the user's server. If such a server is running, these variables get another host.
 */
import { basename } from 'node:path'
import { problemWith } from '../../../../backend/served/free-ports.ts'
import type { ProgramDefinition } from '../../../definition/definition.ts'
import { LIBRARY_HOSTS, type Variables } from '../usual-variables.ts'
import type { ProjectText } from './project-texts.ts'
import type { LocalServer } from './real-servers.ts'
import { usualPorts } from './usual-addresses.ts'

/** On Linux all of 127.0.0.0/8 is loopback. The trial listens here too, but a server bound to 127.0.0.1 does not. */
export const SECOND_LOOPBACK = '127.0.0.2'
/** This host name never resolves (RFC 2606), and explains itself in the error message of a driver. */
export const NO_HOST = 'withheld-by-kafka-trial.invalid'

const HOST_PLACEHOLDER = /\{(\w+)\.host\}/g

export class BareHosts {
  private readonly program: ProgramDefinition
  private readonly texts: readonly ProjectText[]
  private readonly servers: readonly (LocalServer & { readonly isAvoidable: boolean })[]

  /** Tests for each of the user's servers whether `SECOND_LOOPBACK` avoids it. */
  static async beside(all: readonly LocalServer[], program: ProgramDefinition, texts: readonly ProjectText[]) {
    const servers = []
    for (const server of all) {
      // The test needs Linux, which alone refuses to bind an address when another program listens on all addresses.
      const isAvoidable = process.platform === 'linux' && !(await problemWith(server.port, SECOND_LOOPBACK))
      servers.push({ ...server, isAvoidable })
    }
    return new BareHosts(servers, program, texts)
  }

  constructor(servers: BareHosts['servers'], program: ProgramDefinition, texts: readonly ProjectText[]) {
    this.servers = servers
    this.program = program
    this.texts = texts
  }

  get usesSecondLoopback(): boolean {
    return this.servers.some(({ isAvoidable }) => isAvoidable)
  }

  inVariables(variables: Variables): Variables {
    const entries = Object.entries(variables).map(([name, value]) => {
      const hasPort = (target: string): boolean => {
        const all = Object.keys(variables).filter(other => variables[other] === `{${target}.port}`)
        const sibling = all.filter(other => other.toUpperCase() === name.toUpperCase().replace(/HOST(NAME)?$/, 'PORT'))
        return (sibling.length > 0 ? sibling : all).some(port => this.readsBoth(name, port))
      }
      return [name, this.replaced(value, hasPort)] as const
    })
    return Object.fromEntries(entries)
  }

  inCommand(words: readonly string[]): readonly string[] {
    return words.map(word => this.replaced(word, target => words.some(other => other.includes(`{${target}.port}`))))
  }

  private replaced(text: string, hasPort: (target: string) => boolean): string {
    return text.replace(HOST_PLACEHOLDER, (placeholder, target: string) => {
      const isListed = Object.values<string>(this.program.ports ?? {}).includes(target)
      // An unusual port may belong to any server, unless `ports` says where the service expects this one.
      const servers = this.servers.filter(({ port }) => (usualPorts().get(port) ?? (isListed || target)) === target)
      if (servers.length === 0 || text.includes(`{${target}.port}`)) return placeholder
      if (servers.every(({ isAvoidable }) => isAvoidable)) return SECOND_LOOPBACK
      // Every address of this machine leads to the user's server, so only the port can keep the service away from it.
      return hasPort(target) ? placeholder : NO_HOST
    })
  }

  /** Whether the project's files show that the service reads the variable `port` wherever it reads `host`. */
  private readsBoth(host: string, port: string): boolean {
    const pattern = (before: string, name: string, flags = ''): RegExp =>
      new RegExp(`${before}${name.replace(/\W/g, '\\$&')}\\b`, flags)
    const command = this.program.command?.join(' ') ?? ''
    const mayRun = (file: string): boolean => !file.endsWith('.sh') || command.includes(basename(file))
    const code = this.texts.filter(({ kind, file }) => kind !== 'env' && mayRun(file)).map(({ text }) => text)
    // A variable is read as a string, as `${NAME}` or as `env.NAME`. A constant of the same name does not count.
    const reads = (name: string): RegExp => pattern(String.raw`(?:["'$]|\$\{|env\.)`, name)
    const readers = code.filter(text => reads(host).test(text))
    if (readers.length > 0) return readers.every(text => reads(port).test(text))
    // Libraries for settings derive the names of variables from the names of fields.
    const names = (name: string, text: string): boolean => pattern('\\b', name, 'i').test(text)
    if (code.some(text => names(host, text))) return code.some(text => names(port, text))
    return (
      LIBRARY_HOSTS.includes(host) || port in (this.program.env ?? {}) || this.texts.some(one => names(port, one.text))
    )
  }
}
