package io.kurve.backup;

/** What a segment consists of: data objects in format 1, and generations in format 2. */
sealed interface SegmentTable permits RangeTable, GenerationTable {}
