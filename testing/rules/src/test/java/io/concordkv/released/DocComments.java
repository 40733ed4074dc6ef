package io.concordkv.released;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.lang.model.element.Modifier;
import javax.tools.ToolProvider;

/// Finds the public and protected types, methods and constructors that have no doc comment. It only
/// parses the sources, so it needs no class path.
///
/// Tags alone do not count as a comment. A method with `@Override` inherits its comment.
final class DocComments {
  private final Trees trees;
  private final List<String> missing = new ArrayList<>();

  private DocComments(Trees trees) {
    this.trees = trees;
  }

  /// Returns `file:line name` for each undocumented declaration.
  static List<String> missingIn(List<Path> sources) throws IOException {
    var compiler = ToolProvider.getSystemJavaCompiler();
    try (var files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
      var units = files.getJavaFileObjectsFromPaths(sources);
      var task =
          (JavacTask) compiler.getTask(null, files, null, List.of("-proc:none"), null, units);
      var comments = new DocComments(Trees.instance(task));
      for (var unit : task.parse()) {
        unit.getTypeDecls().forEach(type -> comments.check(new TreePath(new TreePath(unit), type)));
      }
      return comments.missing;
    }
  }

  private void check(TreePath path) {
    var comment = trees.getDocComment(path);
    boolean undocumented = comment == null || comment.isBlank() || comment.strip().startsWith("@");
    if (path.getLeaf() instanceof ClassTree type && visible(path, type.getModifiers())) {
      if (undocumented) {
        report(path, type.getSimpleName());
      }
      type.getMembers().forEach(member -> check(new TreePath(path, member)));
    } else if (undocumented
        && path.getLeaf() instanceof MethodTree method
        && visible(path, method.getModifiers())
        && !overrides(method)) {
      report(path, method.getName());
    }
  }

  private static boolean visible(TreePath path, ModifiersTree modifiers) {
    var owner = path.getParentPath().getLeaf().getKind();
    var flags = modifiers.getFlags();
    return (owner == Tree.Kind.INTERFACE || owner == Tree.Kind.ANNOTATION_TYPE)
        ? !flags.contains(Modifier.PRIVATE)
        : flags.contains(Modifier.PUBLIC) || flags.contains(Modifier.PROTECTED);
  }

  private static boolean overrides(MethodTree method) {
    return method.getModifiers().getAnnotations().stream()
        .anyMatch(annotation -> annotation.getAnnotationType().toString().equals("Override"));
  }

  private void report(TreePath path, CharSequence name) {
    var unit = path.getCompilationUnit();
    long start = trees.getSourcePositions().getStartPosition(unit, path.getLeaf());
    long line = unit.getLineMap().getLineNumber(start);
    missing.add(unit.getSourceFile().getName() + ":" + line + " " + name);
  }
}
