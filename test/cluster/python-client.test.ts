import { spawnSync } from 'node:child_process'
import t from 'tap'
import { check, step } from './command-steps.ts'
import { startObjects } from './object-client.ts'
import { temporaryDir } from './processes.ts'

// With the Python that PYTHON names, else the one on PATH.
t.setTimeout(120_000)

const PYTHON = process.env['PYTHON'] ?? 'python3'
const isThere = spawnSync(PYTHON, ['-c', 'import kubernetes']).status === 0
const skip = isThere ? false : 'none found: pip install kubernetes, or set PYTHON'

void t.test('the official client for Python writes and watches', { skip }, async (t) => {
  const { kubeconfig } = await startObjects(t)
  // It keeps what it has discovered among the temporary files.
  const env = { ...process.env, PYTHON, KUBECONFIG: kubeconfig, TMPDIR: temporaryDir(t) }
  const says = /^patched 2\napplied 3\nMODIFIED 2\nMODIFIED 3\nDELETED 3\n/
  check(t, step('"$PYTHON" test/cluster/python-client.py', says), env)
})
