"""Checks that no system test reads a page without being part of the check that has the pages as an input."""

import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
NAMES_PAGE = re.compile(r'\.md"|"(\.\./)?docs(?!(/|",\s*")examples)["/]')
IN_SYSTEM_TIER = re.compile(r"@(System|Scaled|Sampled|LongRunning)Test\b")
WRITES_ITS_OWN_PAGES = {"ReleasePublishingTest"}


class InputsTest(unittest.TestCase):
    def test_system_tests_that_read_pages_are_annotated(self):
        sources = [(file.stem, file.read_text("utf-8")) for file in ROOT.glob("sierra-*/src/test/java/**/*.java")]
        readers = {name for name, text in sources if NAMES_PAGE.search(text)} - WRITES_ITS_OWN_PAGES
        is_or_uses_reader = re.compile(rf"\b({'|'.join(readers)})[ .(:]")

        self.assertIn("TutorialTest", readers)
        unmarked = [
            name
            for name, text in sources
            if IN_SYSTEM_TIER.search(text) and is_or_uses_reader.search(text) and "\n@ReadsManual" not in text
        ]
        self.assertEqual(unmarked, [], "add @ReadsManual to these classes")
