package sparkc.worker;

import java.util.List;
import org.sparkproject.org.apache.arrow.vector.BitVector;
import org.sparkproject.org.apache.arrow.vector.FieldVector;

/** The rows of one batch that have equal keys. Keys that the engine takes as equal may be apart. */
final class BatchGroups {
  /** Negative for a row that the guard leaves out. */
  final int[] ofRow;

  /** Of each group, its first row and how many it has. */
  final int[] firsts;

  final int[] sizes;
  int count;

  /** `guard` may be null. */
  BatchGroups(List<FieldVector> keys, BitVector guard, int rows) {
    ofRow = new int[rows];
    firsts = new int[rows];
    sizes = new int[rows];
    if (keys.isEmpty() && guard == null && rows > 0) {
      sizes[count++] = rows;
      return;
    }
    FieldVector[] columns = keys.toArray(FieldVector[]::new);
    int[] hashes = new int[rows];
    int[] table = new int[Integer.highestOneBit(rows) * 4]; // groups, from 1
    for (int row = 0; row < rows; row++) {
      if (guard != null && guard.get(row) == 0) {
        ofRow[row] = -1;
        continue;
      }
      int hash = 0;
      for (FieldVector key : columns) {
        hash = (hash + key.hashCode(row)) * 0x9E3779B1;
      }
      int slot = (hash ^ hash >>> 16) & (table.length - 1);
      while (table[slot] > 0
          && (hashes[table[slot] - 1] != hash
              || !Keys.areEqualFields(keys, row, keys, firsts[table[slot] - 1]))) {
        slot = (slot + 1) & (table.length - 1);
      }
      if (table[slot] == 0) {
        hashes[count] = hash;
        firsts[count] = row;
        table[slot] = ++count;
      }
      ofRow[row] = table[slot] - 1;
      sizes[ofRow[row]]++;
    }
  }
}
