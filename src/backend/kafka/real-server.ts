/** Runs one server of a plan as a JVM, and applies the crashes, pauses and restarts of its simulated machine to it. */
import type { ServerHandle } from '../../kafka/broker/start-server.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { KafkaServer, Settings } from './jvm/kafka-server.ts'
import { cutPower, type KeptBytes } from './jvm/power-cut.ts'
import { type ObservedServer, ServerObserver } from './observe/server-observer.ts'
import { Relay, type RelayOptions } from './relay.ts'
import { WARM_UP } from './warm-up.ts'

export interface RealServerOptions extends Omit<RelayOptions, 'observer'>, Pick<ObservedServer, 'nodeId' | 'metadata'> {
  readonly jvm: KafkaServer
  /** Called if the JVM exits unexpectedly. */
  readonly onExit: (reason: string) => void
}

export class RealServer {
  readonly jvm: KafkaServer
  /** Undefined while no JVM runs. */
  relay: Relay | undefined = undefined
  private readonly options: RealServerOptions
  /** Resolves when the previous JVM has exited and the fault's changes to its files are complete. */
  private isDown: Promise<void> = Promise.resolve()

  constructor(options: RealServerOptions) {
    this.options = options
    this.jvm = options.jvm
  }

  start(env: Env, settings: Settings): ServerHandle {
    let isStopping = false
    const launch = (): void => {
      if (isStopping) return env.halt('shutdown')
      const { jvm, clock, nodeId, metadata, onExit } = this.options
      const observe: ObservedServer['observe'] = event => {
        if (!('topic' in event && event.topic === WARM_UP)) env.observe(event)
      }
      const observer = new ServerObserver({ nodeId, logDir: jvm.data, metadata, observe })
      this.relay = new Relay(env, { ...this.options, observer })
      jvm.configure(settings)
      jvm.start()
      void jvm.ended.then(({ reason }) =>
        clock.enter(env, () => {
          observer.scan()
          if (!isStopping) onExit(reason)
          env.halt(isStopping ? 'shutdown' : reason)
        }),
      )
    }
    this.afterwards(() => this.options.clock.enter(env, launch))
    return {
      shutdown: () => {
        isStopping = true
        if (this.relay !== undefined) this.jvm.signal('SIGTERM')
      },
    }
  }

  pause(isPaused: boolean): void {
    if (this.relay !== undefined) this.jvm.signal(isPaused ? 'SIGSTOP' : 'SIGCONT')
  }

  /** Kills the JVM when its simulated process ends. @param kept the unsynced data that survives a power failure */
  kill(kept?: KeptBytes): void {
    const killed = this.jvm.stop('SIGKILL')
    this.relay?.close()
    this.relay = undefined
    this.afterwards(async () => {
      await killed
      if (kept !== undefined) cutPower(this.jvm.data, kept)
    })
  }

  replaceDisk(): void {
    this.afterwards(() => this.jvm.format())
  }

  /** Kills the server, and deletes its files. */
  async remove(): Promise<void> {
    this.kill()
    await this.isDown
    await this.jvm.remove()
  }

  private afterwards(work: () => void | Promise<void>): void {
    this.isDown = this.isDown.then(work).catch((error: unknown) => this.options.clock.fail(error))
  }
}
