import { test } from 'tap'
import { checkReopening, NEEDS_PROC } from '../e2e/embed/embedding.ts'

void test(
  'a program opens and closes an embedded member a thousand times on a busy core',
  { ...NEEDS_PROC, timeout: 3_600_000 },
  (t) => checkReopening(t, 1000, true),
)
