#include "objects/model/model.hpp"

#include <stdexcept>

namespace holdfast::api {

namespace {

const data_model* the_model = nullptr;

} // namespace

void install_model(const data_model& model) {
  the_model = &model;
  auto indexers = model.indexers;
  indexers.push_back({model.agents.kind, model.agents.terms});
  replay::install_indexers(std::move(indexers));
}

const data_model& installed_model() {
  if (the_model == nullptr)
    throw std::logic_error("no data model is installed");
  return *the_model;
}

} // namespace holdfast::api
