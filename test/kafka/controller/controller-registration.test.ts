/**
 * Tests the registration of controllers (KIP-919): what the active controller writes, and how the others retry until
 * they are registered.
 */
import { describe, expect, it } from 'vitest'
import { Future } from '../../../src/base/task.ts'
import { DEFAULT_SERVER_CONFIG } from '../../../src/config/cluster.ts'
import type { ControllerReply } from '../../../src/kafka/controller/controller-channel.ts'
import { MetadataImage } from '../../../src/kafka/metadata/metadata-image.ts'
import { registerController } from '../../../src/kafka/controller/register-controller.ts'
import { RegistrationSender } from '../../../src/kafka/controller/registration-sender.ts'
import type { Env } from '../../../src/simulator/api/env.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { projectMessage } from '../../../src/kafka/protocol/codec.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { ControllerRegistrationRequest } from '../../../src/kafka/protocol/generated/types.ts'
import { metadataRecord } from '../../../src/kafka/protocol/metadata-records.ts'
import { ControllerHarness } from './controller-harness.ts'

const OTHER = 'DDDDDDDDDDDDDDDDDDDDDQ'
const request = (controllerId: number, incarnationId: string): ControllerRegistrationRequest =>
  projectMessage('ControllerRegistrationRequest', 0, {
    controllerId,
    incarnationId,
    zkMigrationReady: false,
    listeners: [{ name: 'CONTROLLER', host: `controller-${controllerId}`, port: 9093, securityProtocol: 0 }],
    features: [{ name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 30 }],
  })

describe('the active controller', () => {
  it('writes down who registers, the newest of an id', () => {
    const harness = ControllerHarness.active(1)
    for (const incarnationId of [OTHER, OTHER.replaceAll('D', 'E')]) {
      expect(harness.call(state => registerController(state, request(102, incarnationId))).errorCode).toBe(
        ErrorCode.NONE,
      )
      expect(harness.image.controllers.get(102)).toMatchObject({
        incarnationId,
        endPoints: [{ host: 'controller-102' }],
        features: [{ maxSupportedVersion: 30 }],
      })
    }
  })

  it('refuses while the metadata version knows of no such record', () => {
    const harness = ControllerHarness.active(0, { metadataVersion: 13 })
    expect(() => harness.call(state => registerController(state, request(102, OTHER)))).toThrow('UNSUPPORTED_VERSION')
  })
})

describe('a controller that starts', () => {
  /** Controller 102 with the metadata that it has read. The test sends the responses of the active controller. */
  function start(metadataVersion = 30) {
    const { env } = new ControllerHarness()
    const asked: { readonly incarnationId: string; readonly answer: (reply: ControllerReply) => void }[] = []
    const sender = new RegistrationSender(env as unknown as Env, {
      spec: { nodeId: 102, host: 'controller-102', roles: ['controller'], rack: null },
      server: DEFAULT_SERVER_CONFIG,
      channel: {
        send(apiKey, body) {
          expect(apiKey).toBe(ApiKey.ControllerRegistration)
          const reply = new Future<ControllerReply<any>>()
          asked.push({
            incarnationId: (body as ControllerRegistrationRequest).incarnationId,
            answer: value => reply.complete(value),
          })
          return reply
        },
      },
    })
    const image = new MetadataImage()
    const level = (featureLevel: number): void => {
      image.apply(metadataRecord('FeatureLevelRecord', { name: 'metadata.version', featureLevel }))
      sender.metadataChanged(image)
    }
    const registered = (incarnationId: string): void => {
      image.apply(metadataRecord('RegisterControllerRecord', { controllerId: 102, incarnationId }))
      sender.metadataChanged(image)
    }
    level(metadataVersion)
    return { env, asked, sender, image, level, registered }
  }
  const yes: ControllerReply = { ok: true, body: { errorCode: ErrorCode.NONE } }

  it('asks once, until its registration is committed or replaced', () => {
    const { asked, sender, image, registered, env } = start()
    sender.metadataChanged(image)
    expect(asked.map(({ incarnationId }) => incarnationId)).toEqual([sender.incarnationId])
    asked[0]!.answer(yes)
    registered(sender.incarnationId)
    env.advance(1e9)
    expect(asked.length).toBe(1)
    registered(OTHER)
    expect(asked.length).toBe(2)
  })

  it('asks again after a refusal and after a timeout (KAFKA-20247), later each time', () => {
    const { asked, env } = start()
    const failures: readonly ControllerReply[] = [
      { ok: true, body: { errorCode: ErrorCode.UNSUPPORTED_VERSION } },
      { ok: false, reason: 'timeout' },
      { ok: false, reason: 'timeout' },
    ]
    for (const [index, failure] of failures.entries()) {
      asked.at(-1)!.answer(failure)
      env.advance(97_000 * 2 ** index)
      expect(asked.length).toBe(index + 1)
      env.advance(6_000 * 2 ** index)
      expect(asked.length).toBe(index + 2)
    }
  })

  it('waits for a metadata version that knows of registrations', () => {
    const { asked, level } = start(14)
    expect(asked.length).toBe(0)
    level(15)
    expect(asked.length).toBe(1)
  })
})
