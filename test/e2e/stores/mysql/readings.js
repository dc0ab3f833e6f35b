// Stores each reading once.
const consume = require('./consume.js')

const pool = require('mysql2/promise').createPool(process.env.MYSQL_URL)

consume(({ readingId, celsius }) => pool.execute('INSERT IGNORE INTO readings VALUES (?, ?)', [readingId, celsius]))
