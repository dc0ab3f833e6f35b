/** The settings of brokers that a user's workload gives under Kafka's names. */
import { TrialError } from '../../../src/base/trial-error.ts'
import type { ServerConfig } from '../../../src/config/cluster.ts'
import { withSetting } from '../../../src/config/settings/server-settings.ts'

export type BrokerConfig = Readonly<Record<string, string>>

/** Why no broker takes these settings; undefined: they are right. */
export function brokerConfigProblem(given: BrokerConfig): string | undefined {
  try {
    serverConfigOf(given)
  } catch (error) {
    if (error instanceof TrialError) return [error.message, error.hint].filter(Boolean).join('; ')
    throw error
  }
  return undefined
}

/**
 * @param drawn settings of the plan, which stay where the user gives none
 * @throws TrialError('usage') for a setting that no broker takes
 */
export function serverConfigOf(given: BrokerConfig = {}, drawn?: Pick<ServerConfig, 'share'>): Partial<ServerConfig> {
  let server: Partial<ServerConfig> = drawn?.share === undefined ? {} : { share: drawn.share }
  for (const [name, text] of Object.entries(given)) server = withSetting(server, name, text)
  return server
}
