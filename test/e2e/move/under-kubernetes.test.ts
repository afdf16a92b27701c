import { testMoves } from './test-moves.ts'

testMoves([{ setting: 'kubernetes' }])
