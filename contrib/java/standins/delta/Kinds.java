package io.delta.tables;

/** The numbers of the fields of DeltaRelation and DeltaCommand in delta.proto. */
final class Kinds {
  static final int SCAN = 1;
  static final int HISTORY = 2;
  static final int DETAIL = 3;
  static final int CONVERT = 4;
  static final int RESTORE = 5;
  static final int IS_DELTA_TABLE = 6;
  static final int DELETE = 7;
  static final int UPDATE = 8;
  static final int MERGE = 9;
  static final int OPTIMIZE = 10;

  static final int CLONE = 1;
  static final int VACUUM = 2;
  static final int UPGRADE = 3;
  static final int GENERATE = 4;
  static final int CREATE = 5;
  static final int ADD_FEATURE = 6;
  static final int DROP_FEATURE = 7;

  private Kinds() {}
}
