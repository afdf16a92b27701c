import t from 'tap'
import { testMoves } from './test-moves.ts'
import { KILLS } from './under-load.ts'

t.setTimeout(3_600_000)
testMoves(KILLS.map((kills) => ({ ...kills, setting: 'kubernetes', megabytes: 1000 })))
