/** The databases that a trial runs on machines of their own, by the name of that host. */
export const DATABASE_TITLES = { postgres: 'PostgreSQL', mysql: 'MySQL', mongodb: 'MongoDB', redis: 'Redis' } as const

const BY_HOST: ReadonlyMap<string, string> = new Map(Object.entries(DATABASE_TITLES))

export const databaseOn = (host: string): string | undefined => BY_HOST.get(host)
