// Stores a reading twice when it is delivered again.
const mysql = require('mysql2/promise')
const consume = require('./consume.js')

const { DB_HOST, DB_USER, DB_PASSWORD } = process.env
const pool = mysql.createPool({ host: DB_HOST, user: DB_USER, password: DB_PASSWORD, database: 'weather' })

consume(({ readingId, celsius }) => pool.query('INSERT INTO `entries` SET ?', { reading: readingId, celsius }))
