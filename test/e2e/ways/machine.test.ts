import { test } from 'tap'
import { needsNodes } from '../../harness/nodes.ts'
import { checkWay } from './scenarios.ts'

void test('the store of keelson init is safe and tells its state', await needsNodes(), (t) =>
  checkWay(t, 'init'),
)
