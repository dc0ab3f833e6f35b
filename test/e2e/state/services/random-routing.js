// Gives each ticket to a team that is chosen at random, and tells that team through its topic.
const { consume, kafka, pool } = require('./consume.js')

const TEAMS = ['north', 'south']
const producer = kafka.producer()

async function handle({ ticketId }) {
  const { rows } = await pool.query(
    'INSERT INTO tickets VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET team = tickets.team RETURNING team',
    [ticketId, TEAMS[Math.floor(Math.random() * TEAMS.length)]],
  )
  await producer.send({ topic: `team-${rows[0].team}`, messages: [{ key: ticketId, value: ticketId }] })
}

consume({ groupId: 'random-routing', topics: ['tickets'], producer }, handle)
