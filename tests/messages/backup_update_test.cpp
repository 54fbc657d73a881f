// The updates of the backup record within status requests.

#define CAF_SUITE messages.backup_update

#include "covey/messages/backup_update.hpp"
#include "covey/tests/test.hpp"

namespace backup_update_test {

using namespace covey;

namespace {

/// Checks that `body` travels as `record`, which is the form of release 0.6.0,
/// and that it arrives unchanged.
template <class Body>
void check_encoding(const Body& body, const wire::BackupRecord& record) {
  wire::StatusRequest request;
  request.set_basic(true);
  *request.mutable_completed_backup() = record;
  auto bytes = request.SerializeAsString();
  CAF_CHECK(encode_backup_update({body}).SerializeAsString() == bytes);
  auto decoded = decode_backup_update(request).value();
  CAF_CHECK(std::holds_alternative<Body>(decoded.body));
  CAF_CHECK(encode_backup_update(decoded).SerializeAsString() == bytes);
}

} // namespace

CAF_TEST(a completed backup travels in the fields of a record) {
  wire::BackupRecord record;
  record.set_id("b1");
  record.set_keys(2);
  record.set_bytes(3);
  record.set_incremental(true);
  record.set_began_ms(4);
  check_encoding(completed_backup{"b1", 2, 3, true, 4}, record);
}

CAF_TEST(an empty report of points is not a completed backup) {
  wire::BackupRecord record;
  record.mutable_points();
  check_encoding(points_report{}, record);
  record.mutable_points()->set_newest_ms(5);
  check_encoding(points_report{record.points()}, record);
}

CAF_TEST(the removal of a mark is an update of marks) {
  wire::BackupRecord record;
  (*record.mutable_standby_marks())["orders"] = "";
  mark_update update;
  update.marks["orders"] = "";
  check_encoding(update, record);
}

CAF_TEST(a request for a cluster ID travels as the ID 1) {
  wire::BackupRecord record;
  record.set_cluster_id(1);
  check_encoding(cluster_id_request{}, record);
}

CAF_TEST(a plain status request has no update) {
  CAF_CHECK(!decode_backup_update({}));
}

} // namespace backup_update_test
