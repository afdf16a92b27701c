import { OLD_ETCD } from './test-move.ts'
import { testMoves } from './test-moves.ts'

testMoves([
  { setting: 'secure' },
  { setting: 'new addresses' },
  { setting: 'secure', etcd: OLD_ETCD },
])
