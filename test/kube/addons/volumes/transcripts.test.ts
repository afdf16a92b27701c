// The two steps of the volumes' state machine, by the transcripts in test/transcripts/volumes.
import { runTranscripts } from '../../../transcripts/run-transcripts.ts'
import { controlScript } from './control-script.ts'
import { nodeScript } from './node-script.ts'

runTranscripts('volumes/node', 4, nodeScript)
runTranscripts('volumes/control', 4, controlScript)
