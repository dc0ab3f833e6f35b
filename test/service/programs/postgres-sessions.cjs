// Uses what only a real PostgreSQL has, and parts of the protocol beyond plain queries. Stores each result in `seen`.
const { Client } = require('pg')

async function session(options) {
  const client = new Client({ connectionString: process.env.DATABASE_URL, ...options }).on('error', () => {})
  await client.connect()
  const first = result => Object.values([result].flat().at(-1).rows[0] ?? ['ok'])[0]
  return Object.assign(sql => client.query(sql).then(first, error => error.code), { client })
}

/** Sends messages of its own, and gives the codes of errors. */
const exchange = ({ client }, handlers) =>
  new Promise(resolve => {
    const ignored = ['RowDescription', 'DataRow', 'CommandComplete'].map(name => [`handle${name}`, () => {}])
    const ends = { handleError: error => resolve(error.code), handleReadyForQuery: () => resolve('ok') }
    client.query({ ...Object.fromEntries(ignored), ...ends, ...handlers })
  })

const copy = (one, text, isExtended) =>
  exchange(one, {
    submit(connection) {
      if (!isExtended) return connection.query('COPY t FROM stdin')
      connection.parse({ text: 'COPY t FROM stdin' })
      for (const step of ['bind', 'execute', 'sync']) connection[step]({})
    },
    handleCopyInResponse(connection) {
      connection.sendCopyFromChunk(Buffer.from(text))
      connection.endCopyFrom()
      if (isExtended) connection.sync()
    },
  })

const probes = {
  copy: async a => [
    await copy(a, '2\n', false),
    await copy(a, '3\n', true),
    await copy(a, 'x\n', false),
    await copy(a, 'x\n', true),
    await a('SELECT sum(id) FROM t'),
  ],
  async cursor(a) {
    let pages = 0
    const page = connection => (pages++, connection.execute({ rows: 1 }), connection.flush())
    const end = await exchange(a, {
      submit: connection => (connection.parse({ text: 'TABLE t' }), connection.bind({}), page(connection)),
      handlePortalSuspended: page,
      handleCommandComplete: (_, connection) => connection.sync(),
    })
    return [end, pages]
  },
  async lock(a, b) {
    await a('BEGIN; INSERT INTO t VALUES (4)')
    return Promise.all([b('INSERT INTO t VALUES (4)'), a('SELECT pg_sleep(0.1); COMMIT')])
  },
  terminate: async (a, b) => [await a('SELECT pg_terminate_backend(pg_backend_pid())'), await b('SELECT 1')],
  replication: async () =>
    (await session({ replication: 'database' }))('CREATE_REPLICATION_SLOT s TEMPORARY LOGICAL pgoutput'),
}

async function main() {
  const own = await session()
  await own('CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); CREATE TABLE seen (name text, result text)')
  for (const [name, probe] of Object.entries(probes)) {
    const result = JSON.stringify(await probe(await session(), await session()))
    await own({ text: 'INSERT INTO seen VALUES ($1, $2)', values: [name, result] })
  }
  process.exit(0)
}

void main()
