import { runTranscripts } from '../../transcripts/run-transcripts.ts'
import { ObjectScript } from './object-script.ts'

runTranscripts('object', 3, () => new ObjectScript().run)
