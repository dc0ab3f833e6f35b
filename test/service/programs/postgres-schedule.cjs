// Sends the statements of a schedule to PostgreSQL, each when all before it have ended or wait for a lock. It runs in
// the simulation and against a real server, so `server` says how to connect and how to wait for that moment.
const AS_TEXT = { getTypeParser: () => text => text }

async function openSession(server, isolation) {
  const client = await server.connect()
  await client.query(`set default_transaction_isolation = '${isolation}'`)
  const session = { client, status: 'I', isBusy: false, results: [], notices: [], notifications: [] }
  client.on('notice', ({ severity, code }) => severity !== 'LOG' && session.notices.push(code))
  client.on('notification', ({ channel, payload }) => session.notifications.push(`${channel} ${payload}`))
  return session
}

async function send(session, text, protocol, name) {
  const { client } = session
  const options = text.includes(';') ? {} : { extended: { queryMode: 'extended' }, prepared: { name } }[protocol]
  session.isBusy = true
  // An error arrives before its transaction has freed its locks.
  const ready = new Promise(resolve => client.connection.once('readyForQuery', resolve))
  const result = await client.query({ text, rowMode: 'array', types: AS_TEXT, ...options }).then(
    results => [results].flat().map(({ command, rowCount, rows }) => [command, rowCount, ...rows]),
    ({ code, constraint }) => ['ERROR', code, constraint],
  )
  session.status = (await ready).status
  session.results.push(result)
  session.isBusy = false
}

/** Returns a line for each step, with all that the sessions have got after it. */
async function runSchedule(server, { others, isolation, first, steps }) {
  for (let count = 0; count < others; count++) await (await server.connect()).query('begin')
  const sessions = []
  while (sessions.length < 3) sessions.push(await openSession(server, isolation))
  const all = [...first.map((sql, session) => ({ session, sql, protocol: 'simple' })), ...steps]
  const lines = []
  for (const [index, step] of all.entries()) {
    const number = [0, 1, 2].map(next => (step.session + next) % 3).find(one => !sessions[one].isBusy)
    const session = sessions[number]
    // A transaction that has failed refuses all statements, so most such steps end it instead.
    const sql = session.status === 'E' && index % 4 > 0 && !/^(commit|rollback)/.test(step.sql) ? 'rollback' : step.sql
    if (sql === 'crowd') await server.crowd()
    else if (sql === 'reconnect') {
      await server.end(session.client)
      sessions[number] = await openSession(server, isolation)
    } else void send(session, sql, step.protocol, `s${all.findIndex(one => one.sql === sql)}`)
    if ((await server.settle(sessions, session)) === 'race') break
    const states = sessions.flatMap(({ isBusy, status, results, notices, notifications }, at) => {
      const got = [results, notices, notifications].flatMap(list => list.splice(0))
      return isBusy ? `${at} waits` : got.length > 0 ? `${at} ${status} ${JSON.stringify(got)}` : []
    })
    lines.push(`${number} ${step.protocol}: ${sql} -> ${states.join('; ')}`)
  }
  return lines
}

module.exports = { runSchedule }
