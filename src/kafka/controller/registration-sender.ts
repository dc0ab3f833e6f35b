/**
 * Registers this controller with the active controller, which may be itself (Kafka: ControllerRegistrationManager).
 *
 * The controller checks whether it must send a request when the metadata version or its own registration changes, and
 * after a backoff when a request has failed. It sends none while another request is pending, while the metadata version
 * does not support registrations, or when the committed metadata contains this incarnation. A successful response alone
 * does not count as a registration.
 */
import { unit } from '../../base/random.ts'
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import { CONTROLLER_PORT } from '../../config/cluster.ts'
import type { ServerConfig, ServerSpec } from '../../config/cluster.ts'
import { behaviourOf } from '../../config/revision.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { ControllerRegistration } from '../metadata/controller-registration.ts'
import {
  controllersRegister,
  featuresOfController,
  METADATA_VERSION_FEATURE,
  supportedFeatures,
} from '../metadata/features.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/errors.ts'
import { uuidFromDraws } from '../protocol/uuid.ts'
import { LISTENER_NAME } from '../raft/voter-set.ts'
import type { ControllerChannel } from './controller-channel.ts'

/** Kafka's ExponentialBackoff(100, 2, 120000, 0.02). */
const FIRST_BACKOFF_MS = 100
const LONGEST_BACKOFF_MS = 120_000
const BACKOFF_JITTER = 0.02

export class RegistrationSender {
  readonly incarnationId: string
  private readonly env: Env
  private readonly spec: ServerSpec
  private readonly server: ServerConfig
  private readonly channel: Pick<ControllerChannel, 'send'>
  /** This controller's registration in the latest committed metadata. */
  private registration: ControllerRegistration | undefined = undefined
  private metadataVersion: number | undefined = undefined
  /** The metadata version supports registrations of controllers. */
  private canRegister = false
  private isSending = false
  private failures = 0

  constructor(
    env: Env,
    o: { readonly spec: ServerSpec; readonly server: ServerConfig; readonly channel: Pick<ControllerChannel, 'send'> },
  ) {
    this.env = env
    this.spec = o.spec
    this.server = o.server
    this.channel = o.channel
    const draw = (n: number): number => env.draw('controller-incarnation-id', env.incarnation, n)
    this.incarnationId = uuidFromDraws(draw(0), draw(1), draw(2), draw(3))
  }

  /** Call with each new committed image. */
  metadataChanged(image: MetadataImage): void {
    const registration = image.controllers.get(this.spec.nodeId)
    const metadataVersion = image.features.get(METADATA_VERSION_FEATURE)
    if (registration === this.registration && metadataVersion === this.metadataVersion) return
    this.registration = registration
    this.metadataVersion = metadataVersion
    this.canRegister = controllersRegister(image)
    this.askIfNeeded()
  }

  private askIfNeeded(): void {
    if (this.isSending || !this.canRegister || this.registration?.incarnationId === this.incarnationId) return
    this.isSending = true
    this.env.spawn('controller-registration', this.ask())
  }

  private *ask(): Task<void> {
    const { nodeId, host } = this.spec
    const reply = yield* this.channel
      .send(ApiKey.ControllerRegistration, {
        controllerId: nodeId,
        incarnationId: this.incarnationId,
        zkMigrationReady: false,
        listeners: [{ name: LISTENER_NAME, host, port: CONTROLLER_PORT, securityProtocol: 0 }],
        features: behaviourOf(this.server).hasExactResponses
          ? featuresOfController(this.server)
          : supportedFeatures(this.server),
      })
      .wait()
    this.isSending = false
    if (reply.ok && reply.body.errorCode === ErrorCode.NONE) this.failures = 0
    else this.askLater()
  }

  private askLater(): void {
    const backoffMs = Math.min(LONGEST_BACKOFF_MS, FIRST_BACKOFF_MS * 2 ** Math.min(this.failures, 30))
    const jitter =
      1 + BACKOFF_JITTER * (2 * unit(this.env.draw('registration-backoff', this.env.incarnation, this.failures)) - 1)
    this.failures++
    this.env.timer(msToUs(backoffMs * jitter), () => this.askIfNeeded())
  }
}
