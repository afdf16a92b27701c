// The script of the worker thread that `keelson/embed` starts.
import { loadBundle } from '../bundle.ts'

const { runMemberThread } = loadBundle() ?? (await import('../run.ts'))
await runMemberThread()
