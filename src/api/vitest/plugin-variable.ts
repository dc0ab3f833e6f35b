/** The variable in which the plugin tells the workers of Vitest its arguments, as JSON. */
export const VITEST_ARGUMENTS = 'KAFKA_TRIAL_VITEST_ARGUMENTS'
