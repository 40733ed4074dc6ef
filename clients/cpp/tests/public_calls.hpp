#pragma once

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace concordkv::test {

/// Finds the public functions in headers, as `Type.name` or `concordkv.name`. It leaves out constructors,
/// destructors, assignments and the namespace `detail`.
class PublicCalls {
 public:
  static std::set<std::string> in(const std::filesystem::path& directory) {
    PublicCalls calls;
    for (const auto& header : std::filesystem::directory_iterator(directory)) {
      if (header.path().filename() != "expected.hpp") {  // it has the API of `std::expected`
        calls.read(header.path());
      }
    }
    return calls.names_;
  }

 private:
  struct Scope {
    std::string name;
    /// Whether a program can name the scope, and whether its current section is public.
    bool visible;
    bool open;
  };

  void read(const std::filesystem::path& header) {
    std::ifstream file(header);
    for (std::string line; std::getline(file, line);) {
      if (!line.starts_with('#')) {
        for (const char next : line.substr(0, line.find("//")) + " ") {
          accept(next);
        }
      }
    }
  }

  void accept(char next) {
    parentheses_ += (next == '(' ? 1 : 0) - (next == ')' ? 1 : 0);
    if (parentheses_ > 0 || (next != '{' && next != '}' && next != ';')) {
      statement_ += next;
      for (const std::string label : {"public:", "protected:", "private:"}) {
        if (statement_.ends_with(label)) {
          scopes_.back().open = label == "public:";
          statement_.clear();
        }
      }
      return;
    }
    note_function();
    if (next == '{') {
      scopes_.push_back(opened_scope());
    } else if (next == '}') {
      scopes_.pop_back();
    }
    statement_.clear();
  }

  [[nodiscard]] bool is_public() const { return scopes_.back().visible && scopes_.back().open; }

  /// Bodies, initializers and enumerations are not visible.
  [[nodiscard]] Scope opened_scope() const {
    std::istringstream stream(statement_);
    std::string keyword;
    std::string name;
    for (std::string word; stream >> word && word != ":" && word != "enum";) {
      if (word == "namespace" || word == "class" || word == "struct") {
        keyword = word;
        name.clear();
      } else if (name.empty() && !word.starts_with("[[")) {
        name = word;
      }
    }
    const bool declares = !keyword.empty() && !statement_.contains('(');
    return {name, declares && is_public() && !name.ends_with("detail"), keyword != "class"};
  }

  void note_function() {
    const auto head = statement_.substr(0, statement_.find('('));
    const bool is_operator = head.contains("operator");
    // The parenthesis may also be in a template argument, or in the value of a field.
    const bool is_field =
        std::count(head.begin(), head.end(), '<') != std::count(head.begin(), head.end(), '>') || head.contains('=');
    if (!is_public() || head == statement_ || (is_field && !is_operator)) {
      return;
    }
    const auto name = head.substr(head.rfind(' ') + 1);
    if (name != scopes_.back().name && !name.starts_with('~') && name != "operator=") {
      names_.insert(scopes_.back().name + "." + name);
    }
  }

  std::vector<Scope> scopes_{{"", true, true}};
  std::string statement_;
  int parentheses_ = 0;
  std::set<std::string> names_;
};

}  // namespace concordkv::test
